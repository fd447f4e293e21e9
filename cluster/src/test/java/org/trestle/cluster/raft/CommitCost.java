package org.trestle.cluster.raft;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.raft.EngineCluster.Node;

/**
 * Counts what three real engines spend on commands. Time is simulated, so the counts do not depend on the machine. Must
 * be loaded by {@link SimulatedTime}.
 */
public final class CommitCost {
    private static final int COMMANDS = 300;
    private static final Duration ONE_WAY = Duration.ofNanos(100_000);
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private final EngineCluster cluster;
    private final List<CompletableFuture<?>> results = new ArrayList<>();
    private long longestDelayNanos;

    private CommitCost(Path directory) {
        SimWorld.begin(1);
        cluster = new EngineCluster(directory, LogTuning.LAN, 1);
    }

    /**
     * Submits commands and returns the log entries, the fsyncs of all nodes and the network messages per command, and the
     * longest delay of a command in milliseconds.
     *
     * @param perSecond the average rate at which commands arrive, at random times and nodes; or 0 for one follower that
     *     submits each command when the previous one has completed
     */
    public static Map<String, Double> measure(Path directory, int perSecond) throws IOException {
        CommitCost cost = new CommitCost(directory);
        try {
            return cost.run(directory.resolve("fsyncs.jfr"), perSecond);
        } finally {
            cost.cluster.alive().forEach(cost.cluster::kill);
        }
    }

    /** Returns the log entries for commands that one node submits at once, with a barrier after each. */
    public static long entriesWithBarriers(Path directory) {
        CommitCost cost = new CommitCost(directory);
        try {
            cost.cluster.form();
            Node node = cost.cluster.alive().get(1);
            cost.cluster.await("a command", cost.submit(node), LIMIT);
            long firstIndex = cost.lastIndex();
            for (int i = 0; i < COMMANDS; i++) {
                cost.submit(node);
                cost.results.add(node.log().barrier().toCompletableFuture());
            }
            cost.results.forEach(result -> cost.cluster.await("a command or barrier", result, LIMIT));
            return cost.lastIndex() - firstIndex;
        } finally {
            cost.cluster.alive().forEach(cost.cluster::kill);
        }
    }

    /** Queues commands that fill 50 batches in a slow network, and returns the time until all have succeeded. */
    public static Duration drainOfABacklog(Path directory) {
        CommitCost cost = new CommitCost(directory);
        try {
            cost.cluster.sizeFactor = 16;
            cost.cluster.form();
            cost.cluster.network.latency(Duration.ofMillis(60), Duration.ofMillis(70));
            long started = cost.cluster.timers.nanos();
            for (int i = 0; i < 200; i++) {
                byte[] command = (i + "x".repeat(CommandBatcher.BATCH_BYTES / 5)).getBytes(StandardCharsets.UTF_8);
                cost.results.add(
                        cost.cluster.alive().get(1).log().submit(command).toCompletableFuture());
            }
            cost.results.forEach(result -> cost.cluster.await("a queued command", result, LIMIT));
            cost.results.forEach(CompletableFuture::join);
            return Duration.ofNanos(cost.cluster.timers.nanos() - started);
        } finally {
            cost.cluster.alive().forEach(cost.cluster::kill);
        }
    }

    private Map<String, Double> run(Path recorded, int perSecond) throws IOException {
        cluster.form();
        cluster.timers.advance(Duration.ofSeconds(1));
        cluster.network.latency(ONE_WAY, ONE_WAY.multipliedBy(2));
        long sentBefore = cluster.network.sent();
        long firstIndex = lastIndex();
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
            recording.start();
            submitAll(perSecond);
            recording.dump(recorded);
        }
        long fsyncs = RecordingFile.readAllEvents(recorded).stream()
                .filter(force -> force.getString("path") != null
                        && Path.of(force.getString("path")).startsWith(recorded.getParent()))
                .count();
        return Map.of(
                "entries", (lastIndex() - firstIndex) / (double) COMMANDS,
                "fsyncs", fsyncs / (double) COMMANDS,
                "messages", (cluster.network.sent() - sentBefore) / (double) COMMANDS,
                "delay", longestDelayNanos / 1e6);
    }

    private void submitAll(int perSecond) {
        List<Node> nodes = cluster.alive();
        Node follower = nodes.stream()
                .filter(node -> !node.log().status().leading())
                .findFirst()
                .orElseThrow();
        for (int i = 0; i < COMMANDS; i++) {
            if (perSecond == 0) {
                cluster.await("a command", submit(follower), LIMIT);
            } else {
                submit(nodes.get(SimWorld.random.nextInt(nodes.size())));
                double seconds = -Math.log(1 - SimWorld.random.nextDouble()) / perSecond;
                cluster.timers.advance(Duration.ofNanos((long) (seconds * 1e9)));
            }
        }
        results.forEach(result -> cluster.await("a command", result, LIMIT));
    }

    private CompletableFuture<?> submit(Node node) {
        long submitted = cluster.timers.nanos();
        CompletableFuture<?> result = node.log()
                .submit(("w" + results.size()).getBytes(StandardCharsets.UTF_8))
                .thenRun(() -> longestDelayNanos = Math.max(longestDelayNanos, cluster.timers.nanos() - submitted))
                .toCompletableFuture();
        results.add(result);
        return result;
    }

    private long lastIndex() {
        return cluster.alive().stream()
                .mapToLong(node -> node.log().context().getLogWriter().getLastIndex())
                .max()
                .orElseThrow();
    }
}
