package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.log.CatchUpMonitor;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.raft.EngineCluster.Node;

/** Simulates a node that joins over a slow link while the cluster has traffic. Must be loaded by {@link SimulatedTime}. */
public final class SlowJoin {

    private SlowJoin() {}

    /** The join takes longer than its timeout, reports its progress, and succeeds. It fails once the progress ends. */
    public static void run(long seed, Path directory) {
        SimWorld.begin(seed);
        EngineCluster cluster = new EngineCluster(directory, LogTuning.LAN, seed);
        // With large segments, no snapshot replaces the log.
        cluster.sizeFactor = 1024;
        try {
            cluster.form();
            Node writer = cluster.alive().get(0);
            // The leader sends 512 KiB per round trip, so this log takes about 45 s.
            for (int i = 1; i <= 2400; i++) {
                cluster.await("a command", writer.log().submit(command(i, 33_000)), Duration.ofSeconds(5));
            }
            Node fresh = cluster.start(4, Start.JOIN);
            cluster.network.slow(fresh.id, Duration.ofMillis(150));
            List<String> lines = new ArrayList<>();
            long begun = cluster.timers.nanos();
            CompletableFuture<Void> joined = new CatchUpMonitor(
                            cluster.timers, fresh.log()::catchUpProgress, lines::add)
                    .report(fresh.log().join(List.of(writer.id)))
                    .toCompletableFuture();
            for (int i = 2401; i < 3000 && !joined.isDone(); i++) {
                writer.log().submit(command(i, 10));
                cluster.timers.advance(Duration.ofMillis(500));
            }
            cluster.await("the join", joined, Duration.ofSeconds(1));
            assertTrue(cluster.timers.nanos() - begun > Duration.ofSeconds(40).toNanos(), "the join was not slow");
            assertTrue(
                    lines.size() > 8 && lines.get(1).matches("catching up: applied \\d+ of \\d+ log entries"),
                    lines::toString);

            Node stuck = cluster.start(5, Start.JOIN);
            cluster.network.slow(stuck.id, Duration.ofMillis(150));
            CompletionStage<Void> attempt = stuck.log().join(List.of(writer.id));
            cluster.timers.advance(Duration.ofSeconds(10));
            cluster.alive().stream()
                    .filter(node -> node != stuck)
                    .forEach(node -> cluster.network.cut(node.id, stuck.id));
            String failure = assertThrows(
                            CompletionException.class,
                            () -> cluster.await("the failure", attempt, Duration.ofSeconds(45)))
                    .getMessage();
            assertTrue(failure.contains("has made no progress for 30 s"), failure);
        } finally {
            cluster.alive().forEach(cluster::kill);
        }
    }

    private static byte[] command(int number, int padding) {
        return (number + "x".repeat(padding)).getBytes(StandardCharsets.UTF_8);
    }
}
