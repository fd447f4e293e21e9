package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SecretFileTest {
    @TempDir
    Path directory;

    @Test
    void whoeverCanReadPasswordsIsNamed() throws Exception {
        Path file = Files.createFile(directory.resolve("turn.conf"));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        assertNull(SecretFile.complaint(file));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        assertEquals(
                "every user of this host can read " + file + ", which contains passwords; run \"chmod o-r " + file
                        + "\"",
                SecretFile.complaint(file));
        assertEquals(
                "every user of this host can read " + file + ", which contains passwords; run \"chown nobody " + file
                        + " && chmod o-r " + file + "\"",
                SecretFile.complaint(file, "nobody"));
        assertNull(SecretFile.complaint(directory.resolve("none")));
    }
}
