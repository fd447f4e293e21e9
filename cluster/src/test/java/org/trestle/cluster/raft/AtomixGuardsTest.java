package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.roles.FollowerRole;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.utils.concurrent.Scheduled;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.log.LogCluster;
import org.trestle.cluster.log.LogCluster.Node;
import org.trestle.cluster.log.RecordingMachine;
import org.trestle.cluster.log.ReplicatedLogFactory;

/**
 * Black-box tests of the guards that the engine adds to Atomix for elections, heartbeats and quorum contact. {@link
 * AtomixLogGuardsTest} covers the log.
 */
@Tag("slow")
final class AtomixGuardsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    Path directory = Path.of("unset");

    private static ReplicatedLogFactory engine() {
        return new AtomixLogFactory(new AtomixLogFactory.Options(
                1 << 20, 600 << 10, Duration.ofSeconds(30), why -> {}, null, () -> new SystemLogDisk(nanos -> {})));
    }

    private LogCluster nodes(int kept) {
        return new LogCluster(directory, AtomixGuardsTest::engine, () -> new RecordingMachine(kept), LogCluster.TUNING);
    }

    @Test
    void aNodeWithAnErasedDiskIsNeverElectedWithoutItsEntries() {
        try (LogCluster nodes = nodes(Integer.MAX_VALUE).form(3)) {
            LogCluster.submit(nodes.get(0), "words-of-some-length-to-fill-the-log-quickly-", 50_000);
            nodes.agree();
            nodes.all.stream()
                    .map(node -> ((AtomixLog) node.log()).compact())
                    .toList()
                    .forEach(LogCluster::get);
            for (int round = 0; round < 3; round++) {
                Node emptied = nodes.follower();
                emptied.kill();
                emptied.wipe();
                emptied.start(ReplicatedLogFactory.Start.JOIN);
                LogCluster.get(emptied.log().join(List.of(nodes.leader().id)));
                LogCluster.submit(emptied, "round-" + round + "-", 10);
                assertEquals(50_010 + 10L * round, nodes.agree());
            }
            nodes.leader().kill();
            LogCluster.submit(nodes.leader(), "end-", 1);
            assertEquals(50_031, nodes.agree());
        }
    }

    @Test
    void aDrainingNodeLeadsOnlyIfNoOtherCan() {
        try (LogCluster nodes = nodes(Integer.MAX_VALUE).form(3)) {
            Node aside = nodes.leader();
            LogCluster.get(aside.log().avoidLeadership(true));
            for (int round = 0; round < 3; round++) {
                Node leader = nodes.leader();
                assertFalse(aside.log().status().leading(), "the node has transferred its leadership");
                // Raft must elect the draining node if the other one lacks an entry, even one that is not a command.
                nodes.await(
                        "the logs to be equally long",
                        TIMEOUT,
                        () -> nodes.all.stream()
                                        .map(AtomixGuardsTest::lastIndex)
                                        .distinct()
                                        .count()
                                == 1);
                leader.kill();
                nodes.await(
                        "the third node to lead",
                        TIMEOUT,
                        () -> nodes.others(leader).stream()
                                .anyMatch(node -> node.log().status().leading()));
                // The node abstains for only four election timeouts, which a paused machine can exceed.
                nodes.expect(
                        !aside.log().status().leading(), "the draining node has left the election to the other node");
                leader.restart();
                LogCluster.submit(leader, "round-" + round + "-", 1);
                nodes.agree();
            }
            nodes.others(aside).forEach(other -> other.log().avoidLeadership(true));
            nodes.await(
                    "a leader although all nodes are draining",
                    TIMEOUT,
                    () -> nodes.all.stream()
                            .anyMatch(node -> node.log().status().leading()));
            LogCluster.submit(aside, "all-aside-", 1);
            assertEquals(4, nodes.agree());
        }
    }

    @Test
    void aMajorityServesAlthoughEveryAnswerToANewLeadersFirstEntryIsLost() {
        try (LogCluster nodes = nodes(10).form(3)) {
            LogCluster.submit(nodes.get(0), "before-", 5);
            nodes.agree();
            nodes.all.forEach(Node::kill);
            nodes.hub.loseAnswersTo(AtomixGuardsTest::beginsATerm);
            nodes.get(1).restart();
            nodes.get(2).restart();
            LogCluster.submit(nodes.get(1), "after-", 1);
            assertEquals(6, nodes.agree());
        }
    }

    /** The leader will declare the follower lost, so messages from the leader must not keep it serving. */
    @Test
    void aFollowerThatCannotSendLosesQuorumContact() {
        try (LogCluster nodes = nodes(10).form(3)) {
            Node leader = nodes.leader();
            Node follower = nodes.others(leader).get(0);
            nodes.pause(Duration.ofSeconds(1));
            nodes.expect(silence(nodes, follower) < 1_000, "the node has quorum contact");
            nodes.ids().forEach(other -> nodes.hub.silence(follower.id, other));
            nodes.pause(Duration.ofSeconds(3));
            assertTrue(silence(nodes, follower) > 2_000, "last quorum contact " + silence(nodes, follower) + " ms ago");
            nodes.expect(silence(nodes, leader) < 1_000, "the other nodes have contact with each other");
            nodes.hub.heal();
        }
    }

    /** Counts the append requests of an idle leader over three seconds. */
    private static int heartbeats(LogCluster nodes) {
        Node leader = nodes.leader();
        long term = leader.log().status().term();
        nodes.pause(Duration.ofSeconds(1));
        AtomicInteger requests = new AtomicInteger();
        nodes.hub.loseAnswersTo(request -> {
            if (RaftCodec.decode(request).message() instanceof AppendRequest) {
                requests.incrementAndGet();
            }
            return false;
        });
        nodes.pause(Duration.ofSeconds(3));
        nodes.expect(
                leader.log().status().leading() && leader.log().status().term() == term,
                "the leader keeps its leadership");
        return requests.get();
    }

    @Test
    void anIdleLeaderUsesLightweightHeartbeats() {
        try (LogCluster nodes = nodes(10).form(3)) {
            int requests = heartbeats(nodes);
            nodes.expect(requests <= 12, "there were " + requests + " requests in 3 s");
            assertTrue(requests > 0, "Atomix receives an occasional full heartbeat");
        }
    }

    @Test
    void membersWhoseAnswersAreLostGetFullHeartbeats() {
        try (LogCluster nodes = nodes(10).form(3)) {
            nodes.hub.dropMessages(LightweightHeartbeats.ANSWER);
            nodes.pause(Duration.ofSeconds(1));
            int requests = heartbeats(nodes);
            nodes.expect(requests >= 30, "there were " + requests + " requests in 3 s");
        }
    }

    /**
     * A new leader confirms quorum contact for a member only as of that member's last message, not as of its own
     * election.
     */
    @Test
    void aMutedLeaderGetsNoQuorumContactFromItsSuccessor() {
        try (LogCluster nodes = nodes(10).form(3)) {
            Node muted = nodes.leader();
            nodes.pause(Duration.ofSeconds(1));
            long since = nodes.hub.timers().nanos();
            nodes.ids().forEach(other -> nodes.hub.silence(muted.id, other));
            nodes.leader(nodes.others(muted));
            nodes.await(
                    "the muted node to learn of the next leader",
                    TIMEOUT,
                    () -> !muted.log().status().leading());
            nodes.pause(Duration.ofSeconds(1));
            assertTrue(nodes.losesTouch(muted), "a node that cannot send must stop renewing its lease");
            long later = (muted.log().status().lastQuorumContact() - since) / 1_000_000;
            nodes.expect(later < 100, "quorum contact lasted until " + later + " ms after it was cut off");
            nodes.hub.heal();
        }
    }

    private static long lastIndex(Node node) {
        return ((AtomixLog) node.log()).context().getLogWriter().getLastIndex();
    }

    private static long silence(LogCluster nodes, Node node) {
        return (nodes.hub.timers().nanos() - node.log().status().lastQuorumContact()) / 1_000_000;
    }

    private static boolean beginsATerm(byte[] request) {
        return RaftCodec.decode(request).message() instanceof AppendRequest append
                && append.entries().stream().anyMatch(InitializeEntry.class::isInstance);
    }

    @Test
    void followersWhoseElectionTimersWereDroppedStillElectALeader() {
        try (LogCluster nodes = nodes(10).form(3)) {
            Node leader = nodes.leader();
            nodes.hub.isolate(leader.id, nodes.ids()); // silent, and not known to be dead
            nodes.others(leader).forEach(node -> dropElectionTimer((AtomixLog) node.log()));
            Node next = nodes.leader(nodes.others(leader));
            LogCluster.submit(next, "after-", 1);
            nodes.hub.heal();
            assertEquals(1, nodes.agree());
        }
    }

    @Test
    void aFollowerStopsPollingWhenItHearsTheLeaderAgain() {
        try (LogCluster nodes = nodes(10).form(3)) {
            AtomixLog follower = (AtomixLog) nodes.follower().log();
            follower.context().getThreadContext().execute(follower::elect);
            nodes.pause(Duration.ofSeconds(1));
            AtomicInteger asked = new AtomicInteger();
            nodes.hub.loseAnswersTo(request -> {
                if (RaftCodec.decode(request).message() instanceof PollRequest) {
                    asked.incrementAndGet();
                }
                return false;
            });
            nodes.pause(Duration.ofSeconds(2));
            nodes.expect(asked.get() == 0, "asked for " + asked + " elections under a leader");
        }
    }

    /** Drops the timer as Atomix does when it fires while the node is still catching up. */
    private static void dropElectionTimer(AtomixLog log) {
        CompletableFuture<Void> dropped = new CompletableFuture<>();
        RaftContext raft = log.context();
        raft.getThreadContext().execute(() -> {
            try {
                Field timer = FollowerRole.class.getDeclaredField("heartbeatTimer");
                timer.setAccessible(true);
                // If it has already fired, an election is in progress and there is no timer.
                if (raft.getRaftRole() instanceof FollowerRole role && timer.get(role) instanceof Scheduled running) {
                    running.cancel();
                    timer.set(role, null);
                }
                dropped.complete(null);
            } catch (ReflectiveOperationException failure) {
                dropped.completeExceptionally(failure);
            }
        });
        LogCluster.get(dropped);
    }

    @Test
    void aSingleNodeSendsNoHeartbeatsUntilAnotherJoins() {
        try (LogCluster nodes = nodes(10).form(1)) {
            Node alone = nodes.all.get(0);
            nodes.await("the heartbeat to stop", TIMEOUT, () -> ((AtomixLog) alone.log()).leadsAlone());
            LogCluster.submit(alone, "alone-", 3);
            nodes.add().join();
            nodes.add().join();
            nodes.await("the heartbeat to start", TIMEOUT, () -> !((AtomixLog) alone.log()).leadsAlone());
            LogCluster.submit(nodes.leader(), "together-", 3);
            assertEquals(6, nodes.agree());
        }
    }
}
