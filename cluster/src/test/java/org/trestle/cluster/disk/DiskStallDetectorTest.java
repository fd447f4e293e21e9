package org.trestle.cluster.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.cluster.api.DiskCondition.HEALTHY;
import static org.trestle.cluster.api.DiskCondition.STALLED;
import static org.trestle.cluster.api.DiskCondition.SUSPECTED;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.DiskCondition;
import org.trestle.cluster.disk.DiskStallDetector.DiskThread;

final class DiskStallDetectorTest {
    private static final long IDLE = DiskStallDetector.IDLE;

    /** Returns what a detector with a timeout of four samples reports for a thread with these CPU times. */
    private static List<DiskCondition> reports(long... cpuNanos) {
        List<DiskCondition> reported = new ArrayList<>();
        int[] next = {0};
        try (DiskStallDetector detector = new DiskStallDetector(
                DiskStallDetector.SAMPLE_INTERVAL.multipliedBy(4),
                () -> List.of(new DiskThread(Thread.currentThread(), Path.of("store"))),
                thread -> cpuNanos[next[0]++],
                (condition, directory) -> reported.add(condition))) {
            while (next[0] < cpuNanos.length) {
                detector.sample();
            }
        }
        return reported;
    }

    @Test
    void anIdleThreadOrOneThatGetsLittleCpuTimeIsHealthy() {
        assertEquals(List.of(), reports(IDLE, IDLE, IDLE, IDLE, IDLE, IDLE));
        assertEquals(List.of(), reports(1, 1, 2, 2, 3, 3, 4, 4));
    }

    @Test
    void aShortBlockIsOnlySuspected() {
        assertEquals(List.of(SUSPECTED, SUSPECTED, HEALTHY), reports(1, 1, 1, 1, 2, IDLE));
    }

    @Test
    void aStallEndsOnlyAfterAWholeTimeoutOfProgress() {
        List<DiskCondition> reported = reports(1, 1, 1, 1, 1, 2, 3, 4, 4, IDLE, IDLE, IDLE, IDLE, IDLE);
        assertEquals(List.of(SUSPECTED, SUSPECTED), reported.subList(0, 2));
        assertEquals(Stream.generate(() -> STALLED).limit(8).toList(), reported.subList(2, 10));
        assertEquals(List.of(HEALTHY), reported.subList(10, reported.size()));
    }

    /** Opening a named pipe blocks in the kernel, as a write to a stalled disk does. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void namesTheDirectoryOfAThreadThatIsBlockedInTheKernel(@TempDir Path directory) throws Exception {
        Path pipe = directory.resolve("pipe");
        assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
        Thread reader = new Thread(() -> {
            try {
                Files.readAllBytes(pipe);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        });
        reader.setDaemon(true);
        reader.start();
        BlockingQueue<String> reported = new LinkedBlockingQueue<>();
        try (DiskStallDetector detector = DiskStallDetector.start(
                Duration.ofSeconds(1),
                List.of(directory),
                () -> List.of(new DiskThread(reader, pipe)),
                (condition, where) -> reported.add(condition == HEALTHY ? "healthy" : condition + " " + where))) {
            await(reported, STALLED + " " + pipe);
            reported.clear();
            Files.write(pipe, new byte[0]);
            await(reported, "healthy");
        }
    }

    private static void await(BlockingQueue<String> reported, String wanted) throws InterruptedException {
        String last = "";
        for (int i = 0; i < 120 && last != null && !last.equals(wanted); i++) {
            last = reported.poll(1, TimeUnit.MINUTES);
        }
        assertEquals(wanted, last);
    }

    @Test
    void repeatedBlocksOfAnyLengthReachTheirCondition() {
        for (int blocked = 0; blocked <= 40; blocked++) {
            int samples = blocked + 1;
            List<DiskCondition> reported = reports(LongStream.range(0, 5L * samples)
                    .map(sample -> sample / samples)
                    .toArray());
            assertEquals(blocked >= 2, reported.contains(SUSPECTED), blocked + " intervals");
            assertEquals(blocked >= 4, reported.contains(STALLED), blocked + " intervals");
            assertEquals(
                    blocked == 2 || blocked == 3, reported.contains(HEALTHY), "a stall lasts while the blocks recur");
        }
    }
}
