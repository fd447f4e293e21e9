package org.trestle.cluster.liveness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeBus.SendResult;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.sim.StateMachineCluster;
import org.trestle.cluster.sim.TestNode;

@Tag("slow")
final class LivenessTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final byte[] NOTHING = {};

    private static LivenessCluster serving(long seed) {
        LivenessCluster watched = new LivenessCluster(seed, 3);
        assertTrue(watched.within(SECOND.multipliedBy(3), watched::allServe), "three nodes serve");
        return watched;
    }

    private static int follower(LivenessCluster watched) {
        TestNode leader = watched.cluster.leader();
        for (int number = 1; number <= 3; number++) {
            if (leader != null && !StateMachineCluster.id(number).equals(leader.id())) {
                return number;
            }
        }
        throw new AssertionError("no leader");
    }

    private static int leader(LivenessCluster watched) {
        TestNode leader = watched.cluster.leader();
        if (leader == null) {
            throw new AssertionError("no leader");
        }
        return Integer.parseInt(leader.record().name().substring(4));
    }

    private static boolean up(LivenessCluster watched, int judge, int number) {
        return watched.at(judge).node().state().epochs().up(StateMachineCluster.id(number));
    }

    @Test
    void oneEntryEndsAllSessionsOfAKilledNodeImmediately() {
        LivenessCluster watched = serving(1);
        int leader = leader(watched);
        int dead = follower(watched);
        TestNode node = watched.at(dead).node();
        for (int i = 0; i < 5; i++) {
            watched.cluster.await(node.directory().bind("a@x", "r" + i, "s" + i, NOTHING));
        }
        watched.kill(dead);
        TestNode witness = watched.at(leader).node();
        assertTrue(
                watched.within(SECOND, () -> witness.directory().size() < 5),
                "the process has exited, so the lease is not awaited");
        assertEquals(0, witness.directory().size(), "all five entries end in one step");
    }

    /** Until the node fences itself it acknowledges stanzas, and those must still be delivered. */
    @Test
    void aNodeBehindARejectingFirewallIsLostOnlyAfterItsLeaseExpires() {
        for (int seed = 20; seed < 40; seed++) {
            LivenessCluster watched = serving(seed);
            int alone = seed % 2 == 0 ? follower(watched) : leader(watched);
            NodeId node = StateMachineCluster.id(alone);
            for (TestNode other : watched.cluster.nodes()) {
                if (!other.id().equals(node)) {
                    watched.cluster.network().reject(node, other.id());
                }
            }
            Liveness liveness = watched.at(alone).liveness();
            int witness = alone == 1 ? 2 : 1;
            long before = watched.cluster.timers().nanos();
            assertTrue(
                    watched.within(SECOND.multipliedBy(6), () -> !up(watched, witness, alone)),
                    "the node is eventually declared lost");
            assertFalse(liveness.serving(), "seed " + seed + ": declared lost while it was serving");
            assertTrue(
                    watched.cluster.timers().nanos() - before >= SECOND.toNanos(),
                    "refused connections alone do not cause the loss");
            watched.cluster.network().heal();
            assertTrue(watched.within(SECOND.multipliedBy(5), watched::allServe), "seed " + seed);
        }
    }

    @Test
    void aNodeThatCanSendButNotReceiveIsLostAfterItsLease() {
        for (int seed = 20; seed < 26; seed++) {
            LivenessCluster watched = serving(seed);
            int deaf = seed % 2 == 0 ? follower(watched) : leader(watched);
            watched.cluster
                    .nodes()
                    .forEach(from -> watched.cluster.network().silence(from.id(), StateMachineCluster.id(deaf)));

            assertTrue(watched.within(SECOND.multipliedBy(5), () -> !up(watched, deaf % 3 + 1, deaf)), "seed " + seed);

            assertFalse(watched.at(deaf).liveness().serving());
            watched.cluster.network().heal();
            assertTrue(watched.within(SECOND.multipliedBy(5), watched::allServe), "seed " + seed);
        }
    }

    /** The former leader still has its own lease when the member's timeout ends, and its verdict would reach the next leader. */
    @Test
    void aDeposedLeaderDoesNotDeclareAMemberLostWhoseLeaseItsSuccessorHasRenewed() {
        LivenessCluster watched = LivenessCluster.serving(42, 3);
        List<LivenessCluster.Process> roles = watched.byRole();
        NodeId deposed = roles.get(0).node().id();
        LivenessCluster.Process member = roles.get(1);
        CompletableFuture<Void> healed = new CompletableFuture<>();
        watched.declarationsPass = healed;
        watched.staleLeaders.add(deposed);
        for (LivenessCluster.Process follower : roles.subList(1, 3)) {
            watched.cluster.network().silence(deposed, follower.node().id());
            watched.cluster.network().silence(follower.node().id(), deposed);
            watched.advance(Duration.ofMillis(900));
        }
        watched.advance(SECOND);
        watched.cluster.network().heal();
        watched.staleLeaders.clear();
        healed.complete(null);
        watched.advance(SECOND.multipliedBy(3));

        assertEquals(List.of(), member.serving());
    }

    @Test
    void aNodeThatShutsDownIsLostImmediately() {
        LivenessCluster watched = serving(41);
        int leaver = follower(watched);
        int leader = leader(watched);
        watched.at(leaver).liveness().close();
        assertTrue(
                watched.within(Duration.ofMillis(100), () -> !up(watched, leader, leaver)), "the lease is not awaited");
    }

    @Test
    void aFrozenNodeIsLostAfterLeaseAndMarginAndReturnsInANewEpoch() {
        LivenessCluster watched = serving(2);
        int leader = leader(watched);
        int frozen = follower(watched);
        LivenessCluster.Process process = watched.at(frozen);
        long before = process.liveness().epoch();
        process.node().process().freeze();
        watched.cluster.timers().advance(Duration.ofMillis(1900));
        assertTrue(up(watched, leader, frozen), "the node is up during its lease");
        assertTrue(
                watched.within(SECOND.multipliedBy(2), () -> !up(watched, leader, frozen)),
                "the node is lost after its lease");
        process.node().process().thaw();
        assertTrue(
                watched.within(SECOND, () -> process.serving().contains(false)),
                "the node notices that it was declared lost");
        assertTrue(
                watched.within(
                        SECOND.multipliedBy(5), () -> process.liveness().serving() && up(watched, leader, frozen)),
                "the node serves again");
        assertNotEquals(before, process.liveness().epoch());
    }

    @Test
    void aSingleNodeKeepsServingAfterAPause() {
        LivenessCluster watched = new LivenessCluster(9, 1);
        assertTrue(watched.within(SECOND.multipliedBy(3), watched::allServe), "the node serves");
        LivenessCluster.Process process = watched.at(1);
        long before = process.liveness().epoch();
        process.serving().clear();
        process.node().process().freeze();
        watched.cluster.timers().advance(Duration.ofSeconds(5));
        process.node().process().thaw();
        watched.cluster.timers().advance(Duration.ofSeconds(5));
        assertFalse(process.serving().contains(false), "no other node can have declared it lost");
        assertEquals(before, process.liveness().epoch());
    }

    @Test
    void aMinorityFencesItselfWithinTheLeaseAndServesAgainWhenHealed() {
        LivenessCluster watched = serving(3);
        int alone = leader(watched);
        List<NodeId> others = watched.cluster.nodes().stream()
                .map(TestNode::id)
                .filter(id -> !id.equals(StateMachineCluster.id(alone)))
                .toList();
        watched.cluster.network().partition(List.of(List.of(StateMachineCluster.id(alone)), others));
        Liveness liveness = watched.at(alone).liveness();
        assertTrue(watched.within(Duration.ofMillis(2100), () -> !liveness.serving()), "fenced within the lease");
        assertTrue(others.stream()
                .allMatch(id ->
                        watched.at(Integer.parseInt(id.value(), 16)).liveness().serving()));
        watched.cluster.network().heal();
        assertTrue(watched.within(SECOND.multipliedBy(3), watched::allServe));
    }

    @Test
    void framesOfAnEndedEpochAreDropped() {
        LivenessCluster watched = serving(4);
        int leader = leader(watched);
        int silent = follower(watched);
        LivenessCluster.Process sender = watched.at(silent);
        assertNotEquals(SendResult.UNREACHABLE, send(sender, leader, "first"));
        watched.cluster.timers().advance(Duration.ofMillis(50));
        assertEquals(List.of("first"), watched.at(leader).received());

        // Declare the node lost without its knowledge, like a leader that cannot reach it. The node keeps sending.
        watched.cluster.await(watched.at(leader)
                .node()
                .nodes()
                .lost(StateMachineCluster.id(silent), sender.liveness().epoch()));
        sender.node().process().freeze();
        send(sender, leader, "late");
        sender.node().process().thaw();
        watched.cluster.timers().advance(SECOND);
        assertEquals(List.of("first"), watched.at(leader).received(), "frames of an ended epoch are dropped");
        send(sender, leader, "again");
        watched.cluster.timers().advance(Duration.ofMillis(50));
        assertEquals(List.of("first", "again"), watched.at(leader).received(), "frames of the new epoch are received");
    }

    private static SendResult send(LivenessCluster.Process from, int to, String text) {
        ByteBuf frame = Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII);
        return from.bus().send(StateMachineCluster.id(to), frame);
    }

    @Test
    void aFencedNodeSendsNothing() {
        LivenessCluster watched = serving(5);
        int alone = follower(watched);
        watched.cluster.network().cut(StateMachineCluster.id(alone), StateMachineCluster.id(leader(watched)));
        watched.cluster
                .network()
                .partition(List.of(
                        List.of(StateMachineCluster.id(alone)),
                        watched.cluster.nodes().stream()
                                .map(TestNode::id)
                                .filter(id -> !id.equals(StateMachineCluster.id(alone)))
                                .toList()));
        assertTrue(watched.within(
                SECOND.multipliedBy(3), () -> !watched.at(alone).liveness().serving()));
        assertEquals(SendResult.UNREACHABLE, send(watched.at(alone), leader(watched), "x"));
    }

    @Test
    void aBindWaitsOnlyForReachableMembers() {
        LivenessCluster watched = serving(6);
        LivenessCluster.Process process = watched.at(leader(watched));
        long index = watched.cluster
                .await(process.node().directory().bind("a@x", "r", "s", NOTHING))
                .index();
        watched.cluster.await(process.liveness().awaitAppliedEverywhere(index));
        for (LivenessCluster.Process other : watched.all()) {
            assertTrue(other.node().state().appliedIndex() >= index);
        }
        watched.at(follower(watched)).node().process().freeze();
        long later = index + 1;
        long started = watched.cluster.timers().nanos();
        watched.cluster.await(process.node().directory().unbind("a@x", "r", "s"));
        watched.cluster.await(process.liveness().awaitAppliedEverywhere(later));
        long millis = (watched.cluster.timers().nanos() - started) / 1_000_000;
        assertTrue(millis >= 500 && millis <= 1000, "bounded, was " + millis);
    }

    /** Commits an entry on a node, and returns how many milliseconds it then waits for the other members. */
    private static long waitMillis(LivenessCluster watched, LivenessCluster.Process process, boolean evenIfSlow) {
        watched.cluster.timers().advance(SECOND);
        long index = watched.cluster
                .await(process.node().nodes().lost(StateMachineCluster.id(9), 1))
                .index();
        long started = watched.cluster.timers().nanos();
        watched.cluster.await(process.liveness().awaitAppliedEverywhere(index, member -> evenIfSlow));
        return (watched.cluster.timers().nanos() - started) / 1_000_000;
    }

    @Test
    void aCallerThatNeedsAMemberWaitsThroughItsShortSilence() {
        LivenessCluster watched = serving(7);
        LivenessCluster.Process process = watched.at(leader(watched));
        watched.cluster.network().cut(process.node().id(), StateMachineCluster.id(follower(watched)));
        watched.cluster.timers().after(Duration.ofMillis(1300), watched.cluster.network()::heal);
        long millis = waitMillis(watched, process, true);
        assertTrue(millis > 250 && millis < 1500, "waited for " + millis + " ms");
    }

    @Test
    void aSlowFollowerDelaysOnlyTheCallersThatNeedIt() {
        LivenessCluster watched = serving(7);
        LivenessCluster.Process process = watched.at(leader(watched));
        LivenessCluster.Process slow = watched.at(follower(watched));

        for (int i = 0; i < 3; i++) {
            assertTrue(waitMillisBehind(slow, watched, process, false) > 250, "a few late entries are awaited");
        }
        assertTrue(waitMillisBehind(slow, watched, process, false) < 100);
        assertTrue(waitMillisBehind(slow, watched, process, true) > 250);

        waitMillis(watched, process, false);
        assertTrue(
                waitMillisBehind(slow, watched, process, false) > 250, "a member that has recovered is awaited again");
        assertTrue(watched.allServe());
    }

    /** Like {@link #waitMillis}, while a member applies the entry 400 ms late. That member keeps its lease. */
    private static long waitMillisBehind(
            LivenessCluster.Process slow,
            LivenessCluster watched,
            LivenessCluster.Process process,
            boolean evenIfSlow) {
        watched.cluster.timers().after(SECOND, slow.node().process()::freeze);
        watched.cluster.timers().after(SECOND.plusMillis(400), slow.node().process()::thaw);
        return waitMillis(watched, process, evenIfSlow);
    }

    /** Two nodes must never serve one JID, although a partitioned node may use it until its lease expires. */
    @Test
    void thePreviousOwnerIsFencedBeforeARebindCompletes() {
        for (int seed = 50; seed < 70; seed++) {
            LivenessCluster watched = serving(seed);
            int alone = seed % 2 == 0 ? follower(watched) : leader(watched);
            LivenessCluster.Process other = watched.at(alone % 3 + 1);
            List<NodeId> others = watched.cluster.nodes().stream()
                    .map(TestNode::id)
                    .filter(id -> !id.equals(StateMachineCluster.id(alone)))
                    .toList();
            watched.cluster.network().partition(List.of(List.of(StateMachineCluster.id(alone)), others));
            watched.cluster.await(other.node().directory().unbind("a@x", "r", "s"));
            long index = other.node().state().appliedIndex();
            long before = watched.cluster.timers().nanos();
            watched.cluster.await(other.liveness().awaitAppliedEverywhere(index, StateMachineCluster.id(alone)));
            assertFalse(watched.at(alone).liveness().serving(), "seed " + seed);
            long millis = (watched.cluster.timers().nanos() - before) / 1_000_000;
            assertTrue(millis <= 2500, "bounded, was " + millis);
        }
    }

    /** An owner that answers pings, but does not apply the log, keeps its lease and still serves the JID. */
    @Test
    void aRebindWaitsForAPreviousOwnerThatIsOnlyBehind() {
        LivenessCluster watched = serving(1);
        int owner = follower(watched);
        LivenessCluster.Process other = watched.at(leader(watched));
        long unapplied = other.node().state().appliedIndex() + 1000;
        var rebind = other.liveness().awaitAppliedEverywhere(unapplied, StateMachineCluster.id(owner));
        watched.advance(Duration.ofSeconds(10));
        assertFalse(rebind.toCompletableFuture().isDone());
        watched.kill(owner);
        assertTrue(watched.within(Duration.ofSeconds(3), rebind.toCompletableFuture()::isDone));
    }

    /** A direct stanza would otherwise overtake an archived message on a node whose log thread is stuck. */
    @Test
    void theWaitForARequiredMemberThatIsOnlyBehindHasNoLimit() {
        LivenessCluster watched = serving(1);
        int behind = follower(watched);
        LivenessCluster.Process other = watched.at(leader(watched));
        long unapplied = other.node().state().appliedIndex() + 1000;

        var required = other.liveness().awaitAppliedBy(unapplied, StateMachineCluster.id(behind)::equals);
        var unconcerned = other.liveness().awaitAppliedBy(unapplied, member -> false);
        watched.advance(Duration.ofSeconds(10));

        assertTrue(unconcerned.toCompletableFuture().isDone());
        assertFalse(required.toCompletableFuture().isDone());
        watched.kill(behind);
        assertTrue(watched.within(Duration.ofSeconds(3), required.toCompletableFuture()::isDone));
    }

    /** Under any network faults, no running process serves in an epoch that the cluster has ended. */
    @Test
    void aNodeDeclaredLostNeverServes() {
        int seeds = Integer.getInteger("trestle.liveness.seeds", 60);
        for (int seed = Integer.getInteger("trestle.seed", 0); seed < seeds; seed++) {
            chaos(seed);
        }
    }

    private static void chaos(long seed) {
        LivenessCluster watched = serving(1000 + seed);
        watched.cluster.timers().afterEach(() -> check(watched, seed));
        Random random = new Random(seed);
        for (int round = 0; round < 6; round++) {
            disturb(watched, random);
            watched.cluster.timers().advance(Duration.ofMillis(random.nextInt(4000)));
            watched.cluster.network().heal();
            for (int number = 1; number <= 3; number++) {
                if (watched.at(number).node().process().killed()) {
                    watched.restart(number);
                }
                watched.at(number).node().process().thaw();
            }
            watched.cluster.timers().advance(Duration.ofMillis(random.nextInt(3000)));
        }
        assertTrue(
                watched.within(SECOND.multipliedBy(10), watched::allServe), "all nodes eventually serve, seed " + seed);
    }

    private static void disturb(LivenessCluster watched, Random random) {
        int number = 1 + random.nextInt(3);
        switch (random.nextInt(5)) {
            case 0 -> watched.kill(number);
            case 4 ->
                watched.cluster
                        .nodes()
                        .forEach(from -> watched.cluster.network().silence(from.id(), StateMachineCluster.id(number)));
            case 1 -> watched.at(number).node().process().freeze();
            case 2 ->
                watched.cluster
                        .network()
                        .reject(
                                StateMachineCluster.id(number),
                                StateMachineCluster.id(1 + (number + random.nextInt(2)) % 3));
            default ->
                watched.cluster
                        .network()
                        .partition(List.of(
                                List.of(StateMachineCluster.id(number)),
                                watched.cluster.nodes().stream()
                                        .map(TestNode::id)
                                        .filter(id -> !id.equals(StateMachineCluster.id(number)))
                                        .toList()));
        }
    }

    private static void check(LivenessCluster watched, long seed) {
        for (LivenessCluster.Process process : watched.all()) {
            if (!process.liveness().serving() || !process.node().process().running()) {
                continue;
            }
            for (LivenessCluster.Process witness : watched.all()) {
                boolean ended = !witness.node()
                        .state()
                        .epochs()
                        .accepts(process.node().id(), process.liveness().epoch());
                assertFalse(
                        ended,
                        "seed " + seed + ": " + process.node() + " serves in an ended epoch, according to "
                                + witness.node());
            }
        }
    }
}
