package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.MemberTopology;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;
import org.trestle.cluster.raft.EngineCluster.Node;

/** Real engines in two sites and a witness, with the default timeouts. Must be loaded by {@link SimulatedTime}. */
public final class SiteScenarios implements AutoCloseable {
    private static final Duration LEASE = Duration.ofSeconds(2);

    private final EngineCluster cluster;
    private final Duration roundTrip;
    private final List<Node> east = new ArrayList<>();
    private final List<Node> west = new ArrayList<>();
    private final Node witness;
    private List<Node> preferred = east;
    private int words;

    /** Forms the cluster, whose leader is in the east. */
    public SiteScenarios(long seed, Path directory, int nodesPerSite, int roundTripMillis) {
        SimWorld.begin(seed);
        roundTrip = Duration.ofMillis(roundTripMillis);
        cluster = new EngineCluster(directory, LogTuning.LAN, seed);
        cluster.network.latency(Duration.ofNanos(100_000), Duration.ofNanos(300_000));
        cluster.sizeFactor = 8;
        east.add(cluster.start(1, Start.BOOTSTRAP));
        for (int number = 2; number <= 2 * nodesPerSite; number++) {
            (number <= nodesPerSite ? east : west).add(join(number));
        }
        witness = join(2 * nodesPerSite + 1);
        for (Node one : cluster.alive()) {
            one.log().setTopology(viewOf(one));
            cluster.alive()
                    .forEach(other -> cluster.network.delay(
                            one.id, other.id, between(one, other).dividedBy(2)));
        }
        cluster.timers.advance(Duration.ofSeconds(1));
    }

    private Node join(int number) {
        Node node = cluster.start(number, Start.JOIN);
        cluster.await("a join", node.log().join(List.of(east.get(0).id)), Duration.ofMinutes(1));
        return node;
    }

    private Duration between(Node one, Node other) {
        return east.containsAll(List.of(one, other)) || west.containsAll(List.of(one, other))
                ? Duration.ZERO
                : roundTrip;
    }

    private MemberTopology viewOf(Node node) {
        return new MemberTopology() {
            @Override
            public LeaderRank rank(NodeId member) {
                if (witness.id.equals(member)) {
                    return LeaderRank.WITNESS;
                }
                return preferred.contains(nodeOf(member)) ? LeaderRank.PREFERRED : LeaderRank.ORDINARY;
            }

            @Override
            public Duration distance(NodeId member) {
                return between(node, nodeOf(member));
            }

            @Override
            public boolean mayDiscard(long index) {
                return node != witness || west.stream().anyMatch(other -> other.ledger.tally.count() >= index);
            }
        };
    }

    private Node nodeOf(NodeId id) {
        return cluster.nodes.get(Integer.parseInt(id.value(), 16));
    }

    /** Without pipelining, a command from the other site takes up to four round trips. */
    public void commandsTakeOneRoundTrip() {
        List<Long> delays = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            for (Node node : List.of(east.get(0), west.get(0))) {
                long sent = cluster.timers.nanos();
                submit(node, 100).thenRun(() -> delays.add(cluster.timers.nanos() - sent));
            }
            cluster.timers.advance(Duration.ofMillis(3));
        }
        await("all results", () -> delays.size() == 200, LEASE);
        long limit = roundTrip.multipliedBy(7).dividedBy(5).plusMillis(4).toNanos();
        assertTrue(Collections.max(delays) <= limit, Collections.max(delays) + " ns");
    }

    /** One batch per commit would be 1.6 MB/s at 80 ms. */
    public void throughputIsNotLimitedToOneBatchPerCommit() {
        CompletableFuture<byte[]> last = null;
        for (int i = 0; i < 1000; i++) {
            last = submit(west.get(0), 10_000);
        }
        cluster.await("10 MB", last, Duration.ofMillis(1500));
    }

    public void aWitnessPassesOnEntriesThatOnlyItHas() {
        west.forEach(node -> cutOff(List.of(node)));
        // The witness would replace this much log with a snapshot, which lacks the writes to the store.
        for (int i = 0; i < 250; i++) {
            submit(east.get(0), 10_000);
        }
        cluster.timers.advance(Duration.ofSeconds(32));
        assertEquals(words, witness.ledger.tally.count());
        east.forEach(cluster::kill);
        cluster.network.heal();

        await("a leader in the west", () -> leads(west), Duration.ofSeconds(3));
        for (Node node : west) {
            await("the entries", () -> node.ledger.tally.count() == words, LEASE);
            assertEquals(0, node.ledger.restores, "snapshots received");
        }
        cluster.timers.advance(Duration.ofSeconds(1));
        for (int i = 0; i < 120; i++) {
            submit(west.get(0), 10_000);
        }
        await(
                "the witness's snapshot",
                () -> witness.log().context().getSnapshotStore().getCurrentSnapshot() != null,
                Duration.ofSeconds(40));
    }

    /** The survivors must have a leader before their leases expire, whichever of them has the newest entry. */
    public void theOtherSiteLeadsWithinTheLease() {
        east.forEach(one -> west.forEach(other -> cluster.network.cut(one.id, other.id)));
        submit(east.get(0), 100);
        cluster.timers.advance(roundTrip.multipliedBy(2));
        cutOff(east);
        long contact = west.get(0).log().status().lastQuorumContact();
        await("a quorum", () -> west.get(0).log().status().lastQuorumContact() > contact, LEASE.minusMillis(300));
        await("a leader in the west", () -> leads(west), LEASE);
        cluster.await("a command", submit(west.get(0), 100), LEASE);
        assertEquals(2, west.get(0).ledger.tally.count());
    }

    public void aBrokenLinkDoesNotMoveTheLeader() {
        preferred = west;
        long term = witness.log().status().term();
        east.forEach(one -> west.forEach(other -> cluster.network.cut(one.id, other.id)));
        for (int i = 0; i < 30; i++) {
            cluster.await("a command", submit(east.get(0), 100), Duration.ofMillis(300));
            cluster.timers.advance(Duration.ofSeconds(1));
        }
        assertEquals(term, witness.log().status().term());
        assertTrue(cluster.timers.nanos() - west.get(0).log().status().lastQuorumContact() > LEASE.toNanos());

        cluster.network.heal();
        cluster.timers.advance(Duration.ofSeconds(9));
        assertTrue(leads(east), "the link must be stable first");
        for (int i = 0; i < 400 && !leads(west); i++) {
            submit(east.get(0), 100);
            cluster.timers.advance(Duration.ofMillis(10));
        }
        assertTrue(leads(west), "the preferred site leads");
        await("all commands", () -> witness.ledger.tally.count() == words, LEASE);
        cluster.timers.advance(Duration.ofSeconds(25));
        assertEquals(term + 1, witness.log().status().term());
    }

    private void cutOff(List<Node> site) {
        for (Node inside : site) {
            cluster.nodes.values().stream()
                    .filter(other -> !site.contains(other))
                    .forEach(other -> cluster.network.cut(inside.id, other.id));
        }
    }

    private static boolean leads(List<Node> site) {
        return site.stream().anyMatch(node -> node.log().status().leading());
    }

    private CompletableFuture<byte[]> submit(Node node, int bytes) {
        return node.log()
                .submit((++words + "x".repeat(bytes)).getBytes(StandardCharsets.UTF_8))
                .toCompletableFuture();
    }

    private void await(String what, BooleanSupplier condition, Duration limit) {
        assertTrue(
                cluster.timers.advanceUntil(condition, limit), () -> what + " took over " + limit + cluster.describe());
    }

    @Override
    public void close() {
        cluster.alive().forEach(cluster::kill);
    }
}
