package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DataDirectoryResetTest {
    private static final Instant NOW = Instant.parse("2026-12-20T03:12:00Z");

    @TempDir
    Path data;

    @Test
    void movesOnlyTheDataOfAStoppedNode() throws Exception {
        Files.writeString(Files.createDirectory(data.resolve("cluster")).resolve("node.id"), "a1");
        Files.createDirectory(data.resolve("lost+found"));
        Files.createFile(data.resolve("connector.conf"));
        try (DataDirectoryLock running = DataDirectoryLock.acquire(data)) {
            assertThrows(StartException.class, () -> DataDirectoryReset.setAside(running.path(), NOW));
        }

        assertEquals(
                "a1", Files.readString(DataDirectoryReset.setAside(data, NOW).resolve("cluster/node.id")));
        assertNull(DataDirectoryReset.setAside(data, NOW.plusSeconds(1)));
        assertEquals(
                Set.of("connector.conf", "lock", "lost+found", "set-aside-20261220T031200Z"),
                Set.of(data.toFile().list()));
    }
}
