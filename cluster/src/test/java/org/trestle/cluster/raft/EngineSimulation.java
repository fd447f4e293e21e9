package org.trestle.cluster.raft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.MemberTopology;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.raft.EngineCluster.Node;
import org.trestle.cluster.sim.SimFaults;
import org.trestle.cluster.sim.SimNetwork.Fate;

/**
 * One seeded simulation of a cluster of real engines. It repeatedly injects events while messages are lost, delayed and
 * duplicated. Whenever the faults end, every connected majority must serve soon. With an even seed, the members are distant, and
 * one is a witness. With two seeds of three, the disks are slow. A killed node loses what it has not flushed. Must be loaded by
 * {@link SimulatedTime}.
 */
public final class EngineSimulation {
    /** A majority must serve within this many election timeouts. */
    private static final int ELECTIONS = 20;

    private static final Duration ELECTION = Duration.ofMillis(300);
    private static final Duration SOON = ELECTION.multipliedBy(ELECTIONS);

    private final Random random;
    /** Decides whether the cluster is idle. */
    private final Random rest;

    private final EngineCluster cluster;
    private final List<String> history = new ArrayList<>();
    private final Set<String> acknowledged = new HashSet<>();
    private final List<String> wrongResults = new ArrayList<>();
    private final Set<Node> falseAlarms = new HashSet<>();
    private final int size;

    private int words;
    private int newest;

    private EngineSimulation(long seed, Path directory) {
        SimWorld.begin(seed);
        random = new Random(seed * 31);
        LogTuning tuning = new LogTuning(
                ELECTION,
                any(Duration.ofMillis(25), Duration.ofMillis(50), Duration.ofMillis(100)),
                any(Duration.ofMillis(30), Duration.ofMillis(200), Duration.ofMillis(500)),
                Duration.ofMinutes(5),
                64L << 20,
                ELECTION);
        cluster = new EngineCluster(directory, tuning, seed);
        cluster.onDivergence = falseAlarms::add;
        rest = new Random(seed * 17);
        size = any(2, 3, 3, 3, 5);
        if (seed % 3 != 0) {
            // Two flushes and a round trip must fit into the timeout of a request.
            int longestMicros = (int) Math.min(30_000, tuning.request().toNanos() / 5_000);
            cluster.flushTime = node ->
                    Duration.ofNanos(1_000L * (longestMicros / 4 + SimWorld.random.nextInt(longestMicros * 3 / 4)));
        }
        if (seed % 2 == 0) {
            cluster.network.latency(Duration.ofMillis(4), Duration.ofMillis(6));
            cluster.topology = new MemberTopology() {
                @Override
                public Duration distance(NodeId member) {
                    return Duration.ofMillis(10);
                }

                @Override
                public LeaderRank rank(NodeId member) {
                    return member.value().endsWith("3") ? LeaderRank.WITNESS : LeaderRank.ORDINARY;
                }
            };
        }
    }

    /** Runs the simulation. Returns the failure and the history of events, or an empty string on success. */
    public static String failure(long seed, Path directory) {
        EngineSimulation simulation = new EngineSimulation(seed, directory);
        return simulation.passes() ? "" : String.join("\n  ", simulation.history);
    }

    /** Runs the simulation, and returns the history of events even on success. */
    public static String trace(long seed, Path directory) {
        EngineSimulation simulation = new EngineSimulation(seed, directory);
        simulation.passes();
        return String.join("\n  ", simulation.history);
    }

    private boolean passes() {
        try {
            live();
            note("agreed in term " + term());
            return true;
        } catch (AssertionError | RuntimeException failure) {
            String where = Arrays.stream(failure.getStackTrace())
                    .takeWhile(frame -> !frame.getMethodName().equals("passes"))
                    .map(frame -> "\n    at " + frame)
                    .collect(Collectors.joining());
            history.add(0, failure + where);
            note("failed");
            return false;
        } finally {
            cluster.alive().forEach(cluster::kill);
        }
    }

    @SafeVarargs
    private <T> T any(T... values) {
        return values[random.nextInt(values.length)];
    }

    private void note(String what) {
        history.add(cluster.timers.now() + " " + what);
    }

    private void live() {
        cluster.start(++newest, Start.BOOTSTRAP);
        while (newest < size) {
            if (random.nextInt(3) == 0) {
                faults();
            }
            join();
        }
        serve("after startup");
        for (int i = 0; i < 4; i++) {
            trouble();
        }
        for (Node node : List.copyOf(cluster.nodes.values())) {
            if (!node.alive()) {
                cluster.start(node.number, Start.RESUME);
            }
        }
        serve("at the end");
        agree();
    }

    // ---- faults

    private void faults() {
        SimFaults faults = new SimFaults(random, RaftMessageKinds.ALL, RaftMessageKinds::of);
        note("faults " + faults);
        cluster.network.faults(faults);
    }

    private void heal() {
        cluster.network.faults((subject, request, answer) -> Fate.ORDINARY);
        cluster.network.heal();
        SimWorld.busy(0, Duration.ZERO);
        note("calm");
    }

    private void pass(int longest) {
        stream();
        cluster.timers.advance(Duration.ofMillis(random.nextInt(longest)));
    }

    /** Leaves several batches of each node in flight. */
    private void stream() {
        for (int i = random.nextInt(24); i > 0; i--) {
            cluster.alive().forEach(this::submit);
            cluster.timers.advance(Duration.ofMillis(2));
        }
    }

    // ---- events

    private void trouble() {
        rest();
        if (random.nextInt(4) != 0) {
            faults();
        }
        if (random.nextInt(4) == 0) {
            note("overloaded host");
            SimWorld.busy(any(0.01, 0.1), Duration.ofMillis(100 + random.nextInt(900)));
        }
        List<Node> alive = cluster.alive();
        Node one = any(alive);
        boolean whole = cluster.nodes.size() == alive.size();
        switch (random.nextInt(6)) {
            case 0 -> {
                // The node refuses to leave if only a witness would remain.
                if (whole
                        && alive.stream()
                                .anyMatch(node -> node != one
                                        && cluster.topology.rank(node.id) != MemberTopology.LeaderRank.WITNESS)) {
                    replace(one);
                }
            }
            case 1 -> {
                if (whole && alive.size() > 2) {
                    fallBehind(one);
                }
            }
            default -> {
                for (int i = random.nextInt(4); i >= 0; i--) {
                    injectFailure();
                    pass(any(20, 300, 2000));
                }
            }
        }
        heal();
        serve("after a fault");
        checkStableLeader();
    }

    private void rest() {
        cluster.atRest = rest.nextBoolean();
        note(cluster.atRest ? "idle" : "active");
    }

    private void injectFailure() {
        stream();
        if (rest.nextInt(4) == 0) {
            rest();
        }
        List<Node> alive = cluster.alive();
        Node one = any(alive);
        int spare = (cluster.nodes.size() - 1) / 2 - (cluster.nodes.size() - alive.size());
        switch (random.nextInt(8)) {
            case 0 -> restartAll();
            case 1 -> {
                note("killed " + one);
                cluster.cutPower(one);
                pass(2000);
                if (spare <= 0 || random.nextBoolean()) {
                    note("restarted " + one);
                    cluster.start(one.number, Start.RESUME);
                }
            }
            case 2 -> {
                note("cut off " + one);
                cluster.nodes.values().forEach(other -> cluster.network.cut(one.id, other.id));
                submit(one);
            }
            case 3 -> {
                Node other = any(alive);
                note(other + " receives nothing from " + one);
                cluster.network.silence(one.id, other.id);
            }
            case 4 -> {
                note("froze " + one);
                one.process.freeze();
                pass(3000);
                one.process.thaw();
            }
            case 5 -> {
                note("leadership transfer");
                alive.forEach(node -> node.log().transferLeadership());
            }
            case 6 -> {
                note("mended");
                cluster.network.heal();
            }
            default -> submit(one);
        }
    }

    private <T> T any(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    /** Kills all nodes and restarts at least a majority, in random order. */
    private void restartAll() {
        List<Node> order = new ArrayList<>(cluster.nodes.values());
        cluster.alive().forEach(cluster::cutPower);
        order.forEach(this::loseUnflushedHistory);
        java.util.Collections.shuffle(order, random);
        int back = random.nextBoolean() ? order.size() : order.size() / 2 + 1;
        note("restarting " + order.subList(0, back));
        for (Node node : order.subList(0, back)) {
            pass(700);
            cluster.start(node.number, Start.RESUME);
        }
    }

    /** A power failure may lose any part of a file that is not flushed. So does running a release without that file. */
    private void loseUnflushedHistory(Node node) {
        Path path = cluster.directory(node).resolve(CommittedHistoryFile.FILE);
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            int size = (int) file.size();
            file.write(ByteBuffer.allocate(rest.nextInt(size + 1)), rest.nextInt(size + 1));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Writes so much while a node is down that it needs a snapshot. */
    private void fallBehind(Node away) {
        note("long outage: " + away);
        cluster.kill(away);
        heal();
        serve("without " + away);
        Node writer = cluster.alive().get(0);
        String largeCommand = "x".repeat(8000);
        for (int i = 0; i < 50; i++) {
            cluster.await(
                    "a long command",
                    writer.log().submit((++words + largeCommand).getBytes(StandardCharsets.UTF_8)),
                    SOON);
        }
        cluster.timers.advance(Duration.ofSeconds(32));
        if (random.nextBoolean()) {
            faults();
        }
        cluster.start(away.number, Start.RESUME);
        if (random.nextBoolean()) {
            Node other = cluster.alive().stream()
                    .filter(node -> node != away)
                    .findFirst()
                    .orElseThrow();
            pass(100);
            note("killed " + other);
            cluster.cutPower(other);
        }
    }

    private void join() {
        List<NodeId> seeds = cluster.alive().stream().map(node -> node.id).toList();
        Node fresh = cluster.start(++newest, Start.JOIN);
        note("joining " + fresh);
        CompletableFuture<Void> joined = fresh.log().join(seeds).toCompletableFuture();
        pass(3000);
        heal();
        if (joined.isCompletedExceptionally()) {
            joined = fresh.log().join(seeds).toCompletableFuture();
        }
        cluster.await("the join of " + fresh, joined, SOON);
    }

    private void replace(Node old) {
        if (random.nextBoolean() && cluster.nodes.size() > 2) {
            note("killed " + old);
            cluster.kill(old);
        }
        Node asked =
                cluster.alive().stream().filter(node -> node != old).findFirst().orElseThrow();
        note("removing " + old + " through " + asked);
        CompletableFuture<Void> removed = asked.log().remove(old.id).toCompletableFuture();
        pass(3000);
        heal();
        if (removed.isCompletedExceptionally()) {
            removed = asked.log().remove(old.id).toCompletableFuture();
        }
        cluster.await("the removal of " + old, removed, SOON);
        if (old.alive()) {
            cluster.kill(old);
        }
        cluster.nodes.remove(old.number);
        if (random.nextBoolean()) {
            faults();
        }
        join();
    }

    // ---- invariants

    private CompletableFuture<byte[]> submit(Node node) {
        String word = node + " " + ++words;
        CompletableFuture<byte[]> done =
                node.log().submit(word.getBytes(StandardCharsets.UTF_8)).toCompletableFuture();
        AgreementCheckingMachine ledger = node.ledger;
        done.exceptionally(failure -> {
            if (node.alive()
                    && node.ledger == ledger
                    && cluster.nodes.containsValue(node)
                    && node.ledger.restores == 0) {
                wrongResults.add(word + ": " + failure);
            }
            return null;
        });
        done.thenAccept(place -> {
            acknowledged.add(word);
            if (!ledger.tally
                    .words()
                    .get((int) ByteBuffer.wrap(place).getLong() - 1)
                    .equals(word)) {
                wrongResults.add(word);
            }
        });
        return done;
    }

    private void serve(String when) {
        List<CompletableFuture<byte[]>> answers =
                cluster.alive().stream().map(this::submit).toList();
        cluster.await("a command " + when, CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new)), SOON);
        if (!falseAlarms.isEmpty()) {
            throw new AssertionError("no disk was restored, but these nodes reported a divergence: " + falseAlarms);
        }
    }

    /**
     * Checks that an undisturbed cluster keeps its leader, and that every node has quorum contact within the longest
     * election timeout of any node. That timeout is increased for a while after instability ({@link ElectionBackoff}), and a
     * leader waits equally long for a response that was lost then. An idle cluster sends fewer heartbeats, which adds
     * up to two election timeouts.
     */
    private void checkStableLeader() {
        cluster.timers.advance(ELECTION.multipliedBy(cluster.atRest ? 14 : 4));
        long term = term();
        long longest = 0;
        for (int i = 0; i < 20; i++) {
            cluster.timers.advance(ELECTION.dividedBy(2));
            for (Node node : cluster.alive()) {
                long silence = cluster.timers.nanos() - node.log().status().lastQuorumContact();
                longest = Math.max(longest, silence);
                long max = cluster.alive().stream()
                        .mapToLong(each ->
                                each.log().context().getElectionTimeout().toNanos())
                        .max()
                        .orElseThrow();
                if (silence > max + (cluster.atRest ? 2 * ELECTION.toNanos() : 0)
                        || term != node.log().status().term()) {
                    throw new AssertionError(
                            node + " last had quorum contact " + silence / 1_000_000 + " ms ago, in term "
                                    + node.log().status().term() + " after " + term + ", although there was no fault: "
                                    + cluster.describe());
                }
            }
        }
        boolean whole = cluster.nodes.size() == cluster.alive().size();
        if (cluster.atRest && whole && longest < ELECTION.toNanos()) {
            throw new AssertionError("heartbeats are not less frequent while no client is connected");
        }
    }

    private long term() {
        return cluster.alive().stream()
                .mapToLong(node -> node.log().status().term())
                .max()
                .orElseThrow();
    }

    private void agree() {
        boolean equal = cluster.timers.advanceUntil(
                () -> cluster.alive().stream()
                                .map(node -> node.ledger.tally.chain())
                                .distinct()
                                .count()
                        == 1,
                SOON);
        if (!equal) {
            throw new AssertionError("the nodes do not converge: " + cluster.describe());
        }
        if (cluster.alive().stream()
                        .map(node -> node.log().status().members())
                        .distinct()
                        .count()
                != 1) {
            throw new AssertionError("the nodes list different members: " + cluster.describe());
        }
        List<String> applied = cluster.alive().get(0).ledger.tally.words();
        if (!wrongResults.isEmpty()) {
            throw new AssertionError("commands that failed or got another command's result: " + wrongResults);
        }
        Map<String, Integer> latest = new HashMap<>();
        for (String word : applied) {
            String[] parts = word.split(" ", -1);
            Integer before = parts.length < 2 ? null : latest.put(parts[0], Integer.valueOf(parts[1]));
            if (before != null && before > Integer.parseInt(parts[1])) {
                throw new AssertionError(word + " was applied after " + before);
            }
        }
        Set<String> distinct = new HashSet<>(applied);
        Set<String> lost = new HashSet<>(acknowledged);
        lost.removeAll(distinct);
        if (!lost.isEmpty() || distinct.size() != applied.size()) {
            throw new AssertionError(
                    "acknowledged and lost: " + lost + "; applied twice: " + (applied.size() - distinct.size()));
        }
    }
}
