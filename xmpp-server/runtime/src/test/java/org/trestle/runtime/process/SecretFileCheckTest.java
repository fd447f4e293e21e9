package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SecretFileCheckTest {
    @TempDir
    Path directory;

    @Test
    void warnsAboutWorldReadableFile() throws Exception {
        Path file = Files.createFile(directory.resolve("turn.conf"));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        assertNull(SecretFileCheck.warning(file));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        assertEquals(
                "every user of this host can read " + file + ", which contains passwords; run \"chmod o-r " + file
                        + "\"",
                SecretFileCheck.warning(file));
        assertEquals(
                "every user of this host can read " + file + ", which contains passwords; run \"chown another-user "
                        + file + " && chmod o-r " + file + "\"",
                SecretFileCheck.warning(file, "another-user"));
        assertNull(SecretFileCheck.warning(directory.resolve("none")));
    }
}
