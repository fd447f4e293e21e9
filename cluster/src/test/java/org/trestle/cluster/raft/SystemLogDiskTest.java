package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SystemLogDiskTest {
    private final List<Long> durations = new CopyOnWriteArrayList<>();
    private final SystemLogDisk disk = new SystemLogDisk(durations::add);

    @AfterEach
    void close() {
        disk.close();
    }

    private Throwable failureOf(FileChannel file) {
        return assertThrows(CompletionException.class, disk.flushInBackground(file)::join)
                .getCause();
    }

    @Test
    void noFlushSucceedsAfterOneHasFailed(@TempDir Path directory) throws IOException {
        // Linux refuses to flush a character device.
        try (FileChannel failing = FileChannel.open(Path.of("/dev/null"));
                FileChannel healthy = FileChannel.open(directory)) {
            assertInstanceOf(IOException.class, failureOf(failing));
            assertThrows(IOException.class, () -> disk.flush(healthy));
        }
    }

    @Test
    void aClosedSegmentIsNoFailureOfTheDisk(@TempDir Path directory) throws IOException {
        FileChannel closed = FileChannel.open(directory);
        closed.close();
        assertInstanceOf(ClosedChannelException.class, failureOf(closed));
        try (FileChannel healthy = FileChannel.open(directory)) {
            assertEquals(List.of(disk.flushInBackground(healthy).join()), durations);
        }
        assertEquals(1, disk.threads().size(), "the thread that the stall detector must watch");
    }
}
