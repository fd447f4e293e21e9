package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.support.Shell;

/** What {@code trestle prepare} leaves after a failure. A script stands for a launcher whose nodes cannot start. */
final class PrepareScriptTest {
    @TempDir
    Path home;

    @ParameterizedTest
    @CsvSource({"A=b, no loopback", "TRESTLE_PREPARE_OBSTACLE=no memory, no memory", "TMPDIR=/dev/null, mktemp"})
    void aFailureKeepsTheCachesAndIsRecordedUntilTheyAreCurrent(String variable, String reason) throws Exception {
        Path launcher = Files.writeString(
                Files.createDirectory(home.resolve("bin")).resolve("trestle"), "#!/bin/sh\necho no loopback\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
        Path lib = Files.createDirectory(home.resolve("lib"));
        Path cache = Files.writeString(lib.resolve("classes.jsa"), "former");
        Files.writeString(lib.resolve("classes.jsa.origin"), "former origin\n");
        Path failure = lib.resolve("prepare.failure");

        Shell.Result failed = prepare(variable, "new origin");

        assertEquals(1, failed.exit(), failed.text());
        assertTrue(failed.text().contains(reason), failed.text());
        assertTrue(Files.readString(failure).contains(reason));
        assertEquals("former", Files.readString(cache));

        assertEquals(0, prepare(variable, "former origin").exit());
        assertFalse(Files.exists(failure));
    }

    private Shell.Result prepare(String variable, String origin) throws Exception {
        return Shell.tryRun(
                "env",
                variable,
                "sh",
                "src/dist/lib/prepare",
                home.toString(),
                "java",
                origin,
                "--quick",
                "--if-outdated");
    }
}
