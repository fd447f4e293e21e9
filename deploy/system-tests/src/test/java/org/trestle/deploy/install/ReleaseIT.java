package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.TestResources;

/** Tests the artifacts that {@code -Prelease} builds. */
@Timeout(900)
@Tag("release")
final class ReleaseIT {
    private static final Path TARGET =
            NodeProcess.DISTRIBUTION.resolveSibling(".").normalize();

    private final TestResources closing = new TestResources();
    private Path folder;

    @BeforeEach
    void requireRelease() throws IOException {
        assumeTrue(
                Files.exists(TARGET.resolve("image")),
                "skipped: there are no release artifacts; \"mvn verify -Prelease\" builds them");
        folder = Files.createTempDirectory("trestle-it-");
        closing.add(() -> ProcessCluster.delete(folder));
    }

    @AfterEach
    void cleanUp() {
        closing.close();
    }

    private static List<Path> made(Path target) throws IOException {
        try (Stream<Path> files = Stream.concat(Files.list(target), Files.walk(target.resolve("image")))) {
            return files.filter(Files::isRegularFile)
                    .map(target::relativize)
                    .filter(file -> file.toString()
                            .matches("trestle_.*\\.deb|trestle-.*\\.tar\\.gz|trestle\\.cdx\\.json|image/.*"))
                    .sorted()
                    .toList();
        }
    }

    @Test
    @Tag("extended")
    void buildIsReproducible() throws Exception {
        assumeTrue(
                Shell.tryRun("git", "rev-parse", "--show-toplevel").exit() == 0,
                "skipped: the sources are not in a git checkout, which is needed to list them");
        Path other = folder.resolve("another place");
        String others = "export TZ=Asia/Tokyo LC_ALL=C; exec \"$@\"";
        String jmods = "-Djmods=" + System.getProperty("trestle.jmods", "");
        Shell.run(
                "sh",
                "-c",
                others,
                "sh",
                "system-tests/src/test/sh/build-elsewhere",
                ".",
                other.toString(),
                "-Prelease",
                jmods);
        Path again = other.resolve("deploy/target");
        List<Path> files = made(TARGET);
        assertTrue(files.size() >= 8, files::toString);
        assertEquals(files, made(again));
        for (Path file : files) {
            assertEquals(-1, Files.mismatch(TARGET.resolve(file), again.resolve(file)), () -> file + " differs");
        }
    }

    /**
     * umoci unpacks the image according to the OCI specification, and runc runs it with the image's user, command and
     * environment.
     */
    @Test
    void theImageRunsInAContainer() throws Exception {
        Programs.need("umoci", "runc");
        Path bundle = folder.resolve("bundle");
        String index = Files.readString(TARGET.resolve("image/index.json"));
        String version = index.replaceAll("(?s).*\"org.opencontainers.image.ref.name\":\"([^\"]+)\".*", "$1");
        Shell.run("umoci", "unpack", "--image", TARGET.resolve("image") + ":" + version, bundle.toString());
        assertFalse(
                Files.exists(bundle.resolve("rootfs/opt/trestle/runtime/lib/security/cacerts")),
                "the CAs of the build machine are not shipped");
        assertTrue(Files.readString(bundle.resolve("rootfs/etc/ssl/certs/ca-certificates.crt"))
                .contains("BEGIN CERTIFICATE"));
        for (String file : List.of(
                "doc/libc6/copyright",
                "doc/tar/copyright",
                "doc/coreutils/copyright",
                "doc/SOURCES",
                "common-licenses/GPL-3")) {
            assertTrue(Files.exists(bundle.resolve("rootfs/usr/share").resolve(file)), file);
        }
        assertTrue(Files.exists(bundle.resolve("rootfs/opt/trestle/share/doc/trestle/netty/META-INF/NOTICE.txt")));
        assertTrue(Files.exists(bundle.resolve("rootfs/usr/lib/locale/C.utf8/LC_CTYPE")), "the locale of the launcher");
        // Imitate a container engine: there is no terminal, and a new volume gets the owner of its directory in the
        // image.
        Path settings = bundle.resolve("config.json");
        Files.writeString(
                settings,
                Files.readString(settings)
                        // A later Java will deny this access.
                        .replace("\"PATH=", "\"TRESTLE_JAVA_OPTS=--sun-misc-unsafe-memory-access=deny\", \"PATH=")
                        .replace("\"terminal\": true", "\"terminal\": false")
                        .replaceAll(
                                "(\"/var/lib/trestle\",\\s*\"type\": \"tmpfs\",\\s*\"source\": \"none\",\\s*\"options\": \\[)",
                                "$1\"uid=5222\",\"gid=5222\",\"mode=0700\","));
        String[] runc = {"runc", "--root", folder.resolve("containers").toString()};
        String name = folder.getFileName().toString();
        Path log = folder.resolve("log");
        Process container = new ProcessBuilder(with(runc, "run", "--bundle", bundle.toString(), name))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        closing.add(() -> Shell.tryRun(with(runc, "delete", "--force", name)));

        Await.untilTrue(Await.TIMEOUT, () -> "the container is ready; its log:\n" + read(log), () -> {
            assertTrue(container.isAlive(), () -> read(log));
            return read(log).contains("READY");
        });
        Shell.run(with(runc, "exec", name, "xmpp", "domain", "example.com"));
        String state = Shell.run(with(runc, "exec", name, "trestle", "node", "status"));
        assertTrue(state.contains("accepts clients"), state);
        Shell.run(with(runc, "kill", name, "TERM"));
        assertTrue(container.waitFor(60, TimeUnit.SECONDS), () -> read(log));
        assertEquals(143, container.exitValue());
    }

    private static String[] with(String[] command, String... more) {
        return Stream.of(command, more).flatMap(Stream::of).toArray(String[]::new);
    }

    private static String read(Path log) {
        try {
            return Files.readString(log);
        } catch (IOException gone) {
            return gone.toString();
        }
    }
}
