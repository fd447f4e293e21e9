package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.log.EngineConformance;
import org.trestle.cluster.log.LogCluster;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.RecordingMachine;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory;

/** Runs the conformance tests against the Atomix engine. */
@Tag("slow")
final class AtomixLogFactoryTest extends EngineConformance {

    @Override
    protected ReplicatedLogFactory engine() {
        return new AtomixLogFactory(new AtomixLogFactory.Options(
                1 << 20,
                600 << 10,
                Duration.ofSeconds(30),
                why -> {
                    throw new AssertionError("halted: " + why);
                },
                null,
                () -> new SystemLogDisk(nanos -> {})));
    }

    @Override
    protected CompletableFuture<Void> compact(ReplicatedLog log) {
        AtomixLog atomix = (AtomixLog) log;
        return atomix.compact().thenRun(() -> {
            assertFalse(Files.exists(atomix.directory().resolve("raft-1.log")), "the log was not compacted");
            String[] snapshots = atomix.directory().toFile().list((parent, name) -> name.endsWith(".snapshot"));
            assertEquals(1, snapshots == null ? 0 : snapshots.length);
        });
    }

    @Test
    void anUrgentCommandOvertakesAFullQueue() {
        LogTuning usual = LogCluster.TUNING;
        LogTuning small = new LogTuning(usual.election(), usual.heartbeat(), usual.request(), usual.submit(), 4096);
        try (LogCluster nodes = new LogCluster(directory, this::engine, RecordingMachine::new, small)) {
            LogCluster.Node node = nodes.add().start(ReplicatedLogFactory.Start.BOOTSTRAP);
            ReplicatedLog log = node.log();
            List<CompletableFuture<byte[]>> results = new ArrayList<>();
            Runnable fillQueue = () -> {
                for (int i = 0; i < 100; i++) {
                    results.add(log.submit(LogCluster.bytes("client" + i)).toCompletableFuture());
                }
                assertTrue(results.get(99).isCompletedExceptionally(), "the queue is full");
                results.add(
                        log.submitUrgent(LogCluster.bytes("an urgent command")).toCompletableFuture());
            };
            // The leader's response to a command starts the next batch. The apply thread sends that response after
            // the command's callback, so nothing leaves the queue while the callback fills it.
            List<CompletionStage<Void>> filled = new ArrayList<>();
            log.batch(() -> filled.add(log.submit(LogCluster.bytes("first")).thenRun(() -> log.batch(fillQueue))));

            LogCluster.get(filled.get(0));
            LogCluster.get(results.get(100));
            LogCluster.get(results.get(0));
            assertEquals(
                    List.of("an urgent command", "client0"),
                    node.tally().words().subList(1, 3));
        }
    }
}
