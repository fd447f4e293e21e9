package org.trestle.deploy;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;
import org.trestle.testing.SkipPolicy;

/**
 * Builds the last release from its commit. The build takes a minute and is cached in {@code target}; concurrent tests
 * wait for the first one to finish it.
 */
final class LastRelease {
    static final String COMMIT = "69846306";

    private static final Path SOURCES =
            NodeProcess.DISTRIBUTION.resolveSibling("released-" + COMMIT).normalize();

    private LastRelease() {}

    /** Returns whether the commit is available. A shallow checkout may lack it. */
    static boolean isAvailable() throws InterruptedException {
        try {
            Shell.run("git", "cat-file", "-e", COMMIT + "^{commit}");
            return true;
        } catch (IOException missing) {
            SkipPolicy.skipPart(
                    "last-release", "commit " + COMMIT + " is not in this checkout; run git fetch --unshallow");
            return false;
        }
    }

    /** Returns the directory of the distribution. */
    static Path distribution() throws IOException, InterruptedException {
        return built().resolve("trestle");
    }

    /** Returns the Debian package. */
    static Path debian() throws IOException, InterruptedException {
        return debian(built());
    }

    /** Returns the Debian package in a build's target directory. */
    static Path debian(Path target) throws IOException {
        try (Stream<Path> files = Files.list(target)) {
            return files.filter(file -> file.toString().endsWith("_all.deb"))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("mvn package has left no package in " + target));
        }
    }

    private static Path built() throws IOException, InterruptedException {
        assumeTrue(isAvailable(), "the last release is not in this checkout");
        Path target = SOURCES.resolve("deploy/target");
        Path lock = SOURCES.resolveSibling("released.lock");
        try (FileChannel file = FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock held = file.lock()) {
            if (held.isValid() && !Files.exists(SOURCES.resolve("built"))) {
                Shell.run("src/test/sh/build-elsewhere", COMMIT, SOURCES.toString());
            }
        }
        return target;
    }
}
