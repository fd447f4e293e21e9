package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DataDirectoryLockTest {
    @TempDir
    Path parent;

    @Test
    void belongsToOneNodeAtATime() throws Exception {
        Path path = parent.resolve("data");
        try (DataDirectoryLock first = DataDirectoryLock.acquire(path)) {
            assertEquals(path, first.path());
            assertEquals(PosixFilePermissions.fromString("rwx------"), Files.getPosixFilePermissions(path));
            StartException refused = assertThrows(StartException.class, () -> DataDirectoryLock.acquire(path));
            assertEquals(
                    "another node is running in " + path + " (process "
                            + ProcessHandle.current().pid()
                            + "): stop it first, or use another directory (--node DIR, or trestle.data)",
                    refused.getMessage());
        }
        DataDirectoryLock.acquire(path).close();
    }

    @Test
    void reportsUnusablePath() throws IOException {
        Path file = Files.createFile(parent.resolve("file"));
        String message = String.valueOf(assertThrows(StartException.class, () -> DataDirectoryLock.acquire(file))
                .getMessage());
        assertTrue(message.startsWith("the data directory " + file + " cannot be used: "), message);
    }
}
