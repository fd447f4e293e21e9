package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.MemberTopology;
import org.trestle.cluster.log.RecordingMachine;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.raft.EngineCluster.Node;
import org.trestle.cluster.sim.SimFaults;
import org.trestle.cluster.sim.SimNetwork.Fate;
import org.trestle.testing.Directories;

/**
 * Restores the disks of real engines from snapshots. The seed chooses the number of nodes, a witness, the restored nodes,
 * and the elections and compactions on both sides. Must be loaded by {@link SimulatedTime}.
 */
public final class RestoreSimulation implements AutoCloseable {
    private static final Duration SOON = Duration.ofSeconds(20);

    private final long seed;
    private final Path directory;
    private final Random random;
    private final EngineCluster cluster;
    private final List<Node> shuffled;
    private final List<String> acknowledged = new ArrayList<>();
    private int words;

    public RestoreSimulation(long seed, Path directory) {
        this.seed = seed;
        this.directory = directory;
        SimWorld.begin(seed);
        random = new Random(seed * 7919);
        cluster = new EngineCluster(directory, LogTuning.LAN, seed);
        if (seed % 3 == 0) {
            cluster.topology = new MemberTopology() {
                @Override
                public LeaderRank rank(NodeId member) {
                    return member.value().endsWith("3") ? LeaderRank.WITNESS : LeaderRank.ORDINARY;
                }
            };
        }
        cluster.form();
        for (int number = 4; number <= (seed % 4 == 0 ? 5 : 3); number++) {
            List<NodeId> members = List.of(cluster.alive().get(0).id);
            cluster.await("a join", cluster.start(number, Start.JOIN).log().join(members), SOON);
        }
        shuffled = new ArrayList<>(cluster.alive());
        Collections.shuffle(shuffled, random);
        work(shuffled);
    }

    public void aRestoredMajorityThatServesAloneOverwritesNothing() throws IOException {
        List<Node> restored = shuffled.subList(0, majority());
        List<Node> intact = shuffled.subList(majority(), shuffled.size());
        for (Node node : restored) {
            takeSnapshot(node);
        }
        work(shuffled);
        List<String> before = List.copyOf(acknowledged);
        Map<Long, Long> oldHistory = cluster.common;
        cluster.network.partition(List.of(ids(intact)));
        cluster.common = AgreementCheckingMachine.common();
        restore(restored);
        acknowledged.clear();
        restored.forEach(node -> cluster.start(node.number, Start.RESUME));
        work(restored);

        cluster.common = oldHistory;
        if (random.nextBoolean()) {
            intact.forEach(cluster::kill);
            intact.forEach(node -> cluster.start(node.number, Start.RESUME));
        }
        healWithFaults();

        assertDiverged(restored, intact, before);
    }

    public void theNewestHistoryWinsIfAllNodesStartTogether() throws IOException {
        int count = 1 + random.nextInt(shuffled.size());
        List<Node> restored = shuffled.subList(0, count);
        List<String> newest = List.of();
        for (Node node : restored) {
            takeSnapshot(node);
            newest = List.copyOf(acknowledged);
            work(shuffled);
        }
        restore(restored);
        cluster.alive().forEach(cluster::kill);
        cluster.common = AgreementCheckingMachine.common();
        if (count == shuffled.size()) {
            acknowledged.retainAll(newest);
        }
        cluster.nodes.values().forEach(node -> cluster.start(node.number, Start.RESUME));

        work(shuffled);
        assertNoneDiverged();
    }

    /** The seed chooses whether the record of the commits survives the power failure, or is older than the snapshot. */
    public void aNodeThatRestartsAloneLoadsItsDisk() throws IOException {
        Node survivor = shuffled.get(0);
        Path history = cluster.directory(survivor).resolve(CommittedHistoryFile.FILE);
        byte[] outdatedHistory = Files.readAllBytes(history);
        boolean hasSnapshot = seed % 4 < 2;
        if (hasSnapshot) {
            compact(shuffled);
        }
        List<String> inSnapshot = hasSnapshot ? List.copyOf(acknowledged.subList(0, 1)) : List.of();
        work(shuffled);
        cluster.timers.advance(Duration.ofSeconds(1));
        List<String> applied = survivor.ledger.tally.words();
        cluster.alive().forEach(cluster::cutPower);
        boolean keepsHistory = seed % 2 == 0;
        if (!keepsHistory) {
            Files.write(history, hasSnapshot ? outdatedHistory : new byte[0]);
        }

        cluster.start(survivor.number, Start.RESUME);
        cluster.await("the load", survivor.log().load(), SOON);
        List<String> loaded = survivor.ledger.tally.words();
        assertTrue(loaded.containsAll(keepsHistory ? applied : inSnapshot), () -> loaded.size() + cluster.describe());
        RecordingMachine whole =
                cluster.await("the whole log", survivor.log().applyWholeLog(() -> copyOf(survivor.ledger.tally)), SOON);
        assertEquals(applied, whole.words());
        assertEquals(loaded, survivor.ledger.tally.words(), "the real state is unchanged");

        shuffled.subList(1, shuffled.size()).forEach(node -> cluster.start(node.number, Start.RESUME));
        work(shuffled);
        assertNoneDiverged();
    }

    private static RecordingMachine copyOf(RecordingMachine original) {
        try {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            original.snapshot(new DataOutputStream(bytes));
            RecordingMachine copy = new RecordingMachine();
            copy.restore(original.count(), new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));
            return copy;
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    public void aRestoredMinorityCatchesUp() throws IOException {
        List<Node> restored = shuffled.subList(majority(), shuffled.size());
        for (Node node : restored) {
            takeSnapshot(node);
        }
        work(shuffled);
        restore(restored);
        restored.forEach(node -> cluster.start(node.number, Start.RESUME));
        healWithFaults();

        work(shuffled);
        assertNoneDiverged();
    }

    /**
     * A process cannot be copied, but a seed replays exactly. This run supplies the disk of a node that went on, and a
     * second run reaches the moment of the snapshot again, with the same leader in the same term.
     */
    public void aLeaderThatResumesItsTermOverwritesNothing() throws IOException {
        Node intact = aFollower();
        long term = intact.log().status().term();
        for (int i = 1 + random.nextInt(20); i > 0; i--) {
            write(intact);
        }
        awaitAppliedBy(shuffled);
        takeSnapshot(intact);
        close();
        try (RestoreSimulation resumed = new RestoreSimulation(seed, directory.resolve("resumed"))) {
            resumed.continueWithout(intact.number, snapshotOf(intact), term, acknowledged);
        }
    }

    private void continueWithout(int number, Path disk, long term, List<String> before) throws IOException {
        Node intact = cluster.nodes.get(number);
        cluster.kill(intact);
        DurableFiles.deleteTree(cluster.directory(intact));
        Directories.copy(disk, cluster.directory(intact));
        List<Node> resumed = cluster.alive();
        cluster.timers.advance(Duration.ofSeconds(1));
        words += 1000;
        for (int i = 1 + random.nextInt(40); i > 0; i--) {
            write(resumed.get(0));
        }
        assertEquals(term, resumed.get(0).log().status().term());
        cluster.common = AgreementCheckingMachine.common();
        cluster.start(number, Start.RESUME);

        assertDiverged(resumed, List.of(intact), before);
    }

    private void assertDiverged(List<Node> restored, List<Node> intact, List<String> before) {
        await(
                "both sides report the other",
                () -> restored.stream().allMatch(node -> diverged(node).equals(ids(intact)))
                        && intact.stream().allMatch(node -> diverged(node).equals(ids(restored))));
        restored.forEach(this::write);
        long term = restored.get(0).log().status().term();
        cluster.timers.advance(Duration.ofSeconds(10));
        assertEquals(term, restored.get(0).log().status().term(), "the majority keeps its leader");
        awaitAppliedBy(restored);
        for (Node node : intact) {
            assertEquals(before, node.ledger.tally.words(), "the commands of " + node);
            assertTrue(cluster.timers.nanos() - node.log().status().lastQuorumContact()
                    > Duration.ofSeconds(5).toNanos());
        }
    }

    private void assertNoneDiverged() {
        shuffled.forEach(node -> assertEquals(Set.of(), diverged(node)));
    }

    private static Set<NodeId> diverged(Node node) {
        return node.log().divergences().keySet();
    }

    private static Set<NodeId> ids(List<Node> nodes) {
        return nodes.stream().map(node -> node.id).collect(Collectors.toSet());
    }

    private int majority() {
        return shuffled.size() / 2 + 1;
    }

    private Node aFollower() {
        cluster.timers.advance(Duration.ofSeconds(3));
        return shuffled.stream()
                .filter(node -> !node.log().status().leading())
                .findFirst()
                .orElseThrow();
    }

    /** Commits some commands, with or without elections and a compaction, until these nodes have applied them. */
    private void work(List<Node> nodes) {
        for (int elections = random.nextInt(3); elections > 0; elections--) {
            write(nodes.get(0));
            nodes.forEach(node -> node.log().transferLeadership());
            cluster.timers.advance(Duration.ofSeconds(3));
        }
        if (random.nextInt(4) == 0) {
            compact(nodes);
        }
        for (int i = 1 + random.nextInt(10); i > 0; i--) {
            write(nodes.get(random.nextInt(nodes.size())));
        }
        awaitAppliedBy(nodes);
    }

    private void compact(List<Node> nodes) {
        for (int i = 0; i < 40; i++) {
            write(nodes.get(0), "x".repeat(8000));
        }
        cluster.timers.advance(Duration.ofSeconds(32));
    }

    private void write(Node node) {
        write(node, "");
    }

    private void write(Node node, String padding) {
        String word = ++words + padding;
        cluster.await("a command on " + node, node.log().submit(word.getBytes(StandardCharsets.UTF_8)), SOON);
        acknowledged.add(word);
    }

    private void awaitAppliedBy(List<Node> nodes) {
        await(
                "all acknowledged commands are applied",
                () -> nodes.stream().allMatch(node -> node.ledger.tally.words().containsAll(acknowledged)));
    }

    private void await(String what, BooleanSupplier condition) {
        assertTrue(cluster.timers.advanceUntil(condition, SOON), () -> what + cluster.describe());
    }

    private void healWithFaults() {
        cluster.network.faults(new SimFaults(random, RaftMessageKinds.ALL, RaftMessageKinds::of));
        cluster.network.heal();
        cluster.timers.advance(Duration.ofMillis(random.nextInt(3000)));
        cluster.network.faults((subject, request, answer) -> Fate.ORDINARY);
    }

    private Path snapshotOf(Node node) {
        return directory.resolve(node + ".snapshot");
    }

    private void takeSnapshot(Node node) throws IOException {
        Directories.copy(cluster.directory(node), snapshotOf(node));
    }

    private void restore(List<Node> nodes) throws IOException {
        for (Node node : nodes) {
            cluster.kill(node);
            DurableFiles.deleteTree(cluster.directory(node));
            DurableFiles.rename(snapshotOf(node), cluster.directory(node));
        }
    }

    @Override
    public void close() {
        cluster.alive().forEach(cluster::kill);
    }
}
