package org.trestle.cluster.raft;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.raft.EngineCluster.Node;

/**
 * Simulates real engines whose threads wait up to a second for a processor at each wake-up. Must be loaded by
 * {@link SimulatedTime}.
 */
public final class BusyMachine {
    private static final Duration WAIT = Duration.ofSeconds(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final EngineCluster cluster;

    private BusyMachine(long seed, Path directory) {
        SimWorld.begin(seed);
        cluster = new EngineCluster(directory, LogTuning.LAN, seed);
    }

    private void restart() {
        cluster.alive().forEach(cluster::kill);
        cluster.nodes.keySet().forEach(number -> cluster.start(number, Start.RESUME));
    }

    /** Waits until a node other than {@code old} leads, and returns it. */
    private Node leader(@Nullable Node old) {
        List<Node> leading = new ArrayList<>();
        boolean led = cluster.timers.advanceUntil(
                () -> {
                    leading.clear();
                    cluster.alive().stream()
                            .filter(node -> node != old && node.log().status().leading())
                            .forEach(leading::add);
                    return !leading.isEmpty();
                },
                MINUTE);
        if (!led) {
            throw new AssertionError("there is no leader: " + cluster.describe());
        }
        return leading.get(0);
    }

    private long term() {
        return leader(null).log().status().term();
    }

    /** All nodes restart on a busy machine. Returns how many elections there are in the second minute. */
    public static long elections(long seed, Path directory) {
        BusyMachine machine = new BusyMachine(seed, directory);
        try {
            machine.cluster.form();
            SimWorld.busy(1, WAIT);
            machine.restart();
            machine.cluster.timers.advance(MINUTE);
            long term = machine.term();
            machine.cluster.timers.advance(MINUTE);
            return machine.term() - term;
        } finally {
            machine.cluster.alive().forEach(machine.cluster::kill);
        }
    }

    /**
     * Kills or partitions the leader a minute after the machine was busy. Returns the milliseconds until there is a new
     * leader.
     */
    public static long replaced(long seed, Path directory, boolean killed) {
        BusyMachine machine = new BusyMachine(seed, directory);
        EngineCluster cluster = machine.cluster;
        try {
            machine.cluster.form();
            SimWorld.busy(1, WAIT);
            machine.restart();
            cluster.timers.advance(MINUTE);
            SimWorld.busy(0, Duration.ZERO);
            cluster.timers.advance(MINUTE);
            Node old = machine.leader(null);
            long since = cluster.timers.nanos();
            if (killed) {
                cluster.kill(old);
            } else {
                cluster.nodes.values().forEach(other -> cluster.network.cut(old.id, other.id));
            }
            machine.leader(old);
            return Duration.ofNanos(cluster.timers.nanos() - since).toMillis();
        } finally {
            cluster.alive().forEach(cluster::kill);
        }
    }

    /** A leader is killed while each message takes longer than a follower's turn. Returns how many elections it takes to replace it. */
    public static long electionsAfterAKill(long seed, Path directory) {
        BusyMachine machine = new BusyMachine(seed, directory);
        EngineCluster cluster = machine.cluster;
        try {
            cluster.form();
            cluster.timers.advance(MINUTE);
            Node old = machine.leader(null);
            long term = machine.term();
            cluster.network.latency(Duration.ofMillis(65), Duration.ofMillis(90));
            cluster.kill(old);
            machine.leader(old);
            cluster.timers.advance(Duration.ofSeconds(2));
            return machine.term() - term;
        } finally {
            cluster.alive().forEach(cluster::kill);
        }
    }

    /**
     * Saturates the leader's link. Returns the longest time, in milliseconds, that a follower had no quorum contact.
     */
    public static long outOfTouch(long seed, Path directory) {
        BusyMachine machine = new BusyMachine(seed, directory);
        EngineCluster cluster = machine.cluster;
        try {
            cluster.form();
            cluster.timers.advance(MINUTE);
            Node slow = machine.leader(null);
            long longest = 0;
            for (int millis = 0; millis < 1500; millis += 5) {
                cluster.network.slow(slow.id, Duration.ofMillis(millis));
                cluster.timers.advance(Duration.ofMillis(20));
                for (Node other : cluster.alive()) {
                    long silence = cluster.timers.nanos() - other.log().status().lastQuorumContact();
                    longest = other == slow ? longest : Math.max(longest, silence);
                }
            }
            return Duration.ofNanos(longest).toMillis();
        } finally {
            cluster.alive().forEach(cluster::kill);
        }
    }

    /**
     * Partitions one leader after another, five seconds apart. Returns the milliseconds until the last one is replaced.
     */
    public static long replacedAgain(long seed, Path directory) {
        BusyMachine machine = new BusyMachine(seed, directory);
        EngineCluster cluster = machine.cluster;
        try {
            cluster.form();
            long since = 0;
            for (int i = 0; i < 6; i++) {
                cluster.network.heal();
                cluster.timers.advance(Duration.ofSeconds(5));
                Node old = machine.leader(null);
                since = cluster.timers.nanos();
                cluster.nodes.values().forEach(other -> cluster.network.cut(old.id, other.id));
                machine.leader(old);
            }
            return Duration.ofNanos(cluster.timers.nanos() - since).toMillis();
        } finally {
            cluster.alive().forEach(cluster::kill);
        }
    }
}
