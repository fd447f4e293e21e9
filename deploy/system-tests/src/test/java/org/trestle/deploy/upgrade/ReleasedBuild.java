package org.trestle.deploy.upgrade;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.stream.Stream;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Shell;
import org.trestle.testing.SkipPolicy;

/**
 * The last release, and the one before it, which must be refused. Tests build them from their commits. All checkouts of a user share the distributions and
 * packages in {@code ~/.cache/trestle-released-builds}; concurrent tests wait for the first one to finish a build.
 */
public enum ReleasedBuild {
    V1_6_0("3ddceef5"),
    V1_7_0("35189b70");

    public static final ReleasedBuild LAST = V1_7_0;

    private final String commit;

    ReleasedBuild(String commit) {
        this.commit = commit;
    }

    String commit() {
        return commit;
    }

    /** Returns how {@code xmpp cluster status} shows the version of such a node. */
    public String reportedVersion() {
        return name().substring(1).replace('_', '.') + " (commit " + commit + ")";
    }

    /** Returns whether the commit is available. A shallow checkout may lack it. */
    public boolean isAvailable() throws InterruptedException {
        try {
            Shell.run("git", "cat-file", "-e", commit + "^{commit}");
            return true;
        } catch (IOException missing) {
            SkipPolicy.skipPart(
                    "last-release", "commit " + commit + " is not in this checkout; run git fetch --unshallow");
            return false;
        }
    }

    /** Returns the directory of the distribution. */
    public Path distribution() throws IOException, InterruptedException {
        return built().resolve("trestle");
    }

    /** Returns the Debian package. */
    public Path debian() throws IOException, InterruptedException {
        return debian(built());
    }

    /** Returns the newest Debian package in a build's target directory, which may also have those of earlier versions. */
    public static Path debian(Path target) throws IOException {
        try (Stream<Path> files = Files.list(target)) {
            return files.filter(file -> file.toString().endsWith("_all.deb"))
                    .max(Comparator.comparingLong(file -> file.toFile().lastModified()))
                    .orElseThrow(() -> new AssertionError("mvn package has left no package in " + target));
        }
    }

    private Path built() throws IOException, InterruptedException {
        assumeTrue(isAvailable(), this + " is not in this checkout");
        Path cache = Files.createDirectories(
                Path.of(System.getenv().getOrDefault("XDG_CACHE_HOME", System.getProperty("user.home") + "/.cache"))
                        .resolve("trestle-released-builds"));
        Path artifacts = cache.resolve(commit);
        Path lock = cache.resolve(commit + ".lock");
        try (FileChannel file = FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock held = file.lock()) {
            if (held.isValid() && !Files.exists(artifacts)) {
                build(artifacts);
            }
        }
        return artifacts;
    }

    /** The directory appears in one step, so an interrupted build leaves nothing in the cache that a test would use. */
    private void build(Path artifacts) throws IOException, InterruptedException {
        Path sources =
                NodeProcess.DISTRIBUTION.resolveSibling("released-" + commit).normalize();
        Shell.run("system-tests/src/test/sh/build-elsewhere", commit, sources.toString());
        Path unfinished = artifacts.resolveSibling(commit + ".new");
        Shell.run("rm", "-rf", unfinished.toString());
        Shell.run("mv", sources.resolve("deploy/target").toString(), unfinished.toString());
        Files.move(unfinished, artifacts);
        Shell.run("rm", "-rf", sources.toString());
    }
}
