package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.cluster.log.LogCluster;
import org.trestle.cluster.log.LogCluster.Node;
import org.trestle.cluster.log.RecordingMachine;

/**
 * Uses Java Flight Recorder to check which files were forced to disk. Killing a process cannot show what a power
 * failure would lose.
 */
@Tag("slow")
final class OnDiskTest {
    private static final int COMMANDS = 20;

    @TempDir
    Path directory = Path.of("unset");

    private final List<String> halts = new CopyOnWriteArrayList<>();

    @AfterEach
    void noNodeHasStopped() {
        assertEquals(List.of(), halts);
    }

    /** Reports its flushes as slow, so that they run in the background. */
    private record SeeminglySlowDisk(LogDisk real) implements LogDisk {
        private static final long NANOS = Duration.ofMillis(40).toNanos();

        @Override
        public long flush(FileChannel file) throws IOException {
            real.flush(file);
            return NANOS;
        }

        @Override
        public CompletableFuture<Long> flushInBackground(FileChannel file) {
            return real.flushInBackground(file).thenApply(nanos -> NANOS);
        }

        @Override
        public List<Thread> threads() {
            return real.threads();
        }

        @Override
        public void close() {
            real.close();
        }
    }

    private LogCluster nodes(boolean slowDisks) {
        AtomixLogFactory.Options options =
                new AtomixLogFactory.Options(1 << 20, 600 << 10, Duration.ofSeconds(30), halts::add, null, () -> {
                    LogDisk disk = new SystemLogDisk(nanos -> {});
                    return slowDisks ? new SeeminglySlowDisk(disk) : disk;
                });
        return new LogCluster(
                directory, () -> new AtomixLogFactory(options), () -> new RecordingMachine(10), LogCluster.TUNING);
    }

    private List<RecordedEvent> forced(Runnable work) throws IOException {
        Path file = directory.resolve("forced.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold();
            recording.start();
            work.run();
            recording.dump(file);
        }
        return RecordingFile.readAllEvents(file);
    }

    private static boolean isOfTheLog(RecordedEvent force, Node node) {
        Path path = Path.of(force.getString("path"));
        return path.startsWith(node.directory) && path.toString().endsWith(".log");
    }

    @ParameterizedTest
    @CsvSource({"1, false", "3, false", "1, true", "3, true"})
    void aMajorityIncludingTheLeaderFlushesEachCommand(int members, boolean slowDisks) throws IOException {
        try (LogCluster nodes = nodes(slowDisks).form(members)) {
            Node leader = nodes.leader();
            // With one follower away, the leader's own disk is needed for each entry.
            nodes.others(leader).stream().findFirst().ifPresent(Node::kill);
            List<RecordedEvent> forces = forced(() -> {
                for (int i = 0; i < COMMANDS; i++) {
                    LogCluster.submit(leader, "word-" + i + "-", 1);
                }
            });
            for (Node node : nodes.running()) {
                long times =
                        forces.stream().filter(each -> isOfTheLog(each, node)).count();
                assertTrue(times >= COMMANDS, node.id + " has flushed its log " + times + " times");
                nodes.expect(times < 2 * COMMANDS, "one flush per entry is enough: " + times);
            }
        }
    }

    @Test
    void directoryEntriesOfNewSegmentsAndSnapshotsAreFlushed() throws IOException {
        try (LogCluster nodes = nodes(false).form(1)) {
            Node lone = nodes.leader();
            LogCluster.submit(lone, "first-", 1);
            AtomixLog log = (AtomixLog) lone.log();
            Predicate<RecordedEvent> names = force -> log.directory().toString().equals(force.getString("path"));
            assertTrue(
                    forced(() -> LogCluster.submit(lone, "x".repeat(60_000), 40)).stream()
                            .anyMatch(names),
                    "segments");
            assertTrue(forced(() -> LogCluster.get(log.compact())).stream().anyMatch(names), "the snapshot");
        }
    }
}
