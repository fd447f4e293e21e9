package org.trestle.cluster.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.CommandInFlightException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogCluster.Node;
import org.trestle.cluster.log.ReplicatedLogFactory.Start;

/** The conformance tests that every engine of the replicated log must pass. */
public abstract class EngineConformance {
    @TempDir
    protected Path directory = Path.of("unset");

    /** Returns the engine, configured with small files. */
    protected abstract ReplicatedLogFactory engine();

    /** Replaces the old part of {@code log} by a snapshot; completes when the old part is gone. */
    protected abstract CompletableFuture<Void> compact(ReplicatedLog log);

    protected LogCluster nodes() {
        return new LogCluster(directory, this::engine, RecordingMachine::new, LogCluster.TUNING);
    }

    private static long millis(Runnable task) {
        long start = System.nanoTime();
        task.run();
        return (System.nanoTime() - start) / 1_000_000;
    }

    @Test
    void aSingleNodeClusterCommitsAndRestarts() {
        try (LogCluster nodes = nodes()) {
            Node one = nodes.add().start(Start.BOOTSTRAP);
            LogCluster.submit(one, "a", 100);
            assertEquals(100, one.tally().count());
            assertEquals(100, LogCluster.get(one.log().barrier()));
            one.kill();
            one.restart();
            LogCluster.submit(one, "b", 1);
            assertEquals(101, one.tally().count());
        }
    }

    @Test
    void everyNodeAppliesTheSameCommandsInTheSameOrder() {
        try (LogCluster nodes = nodes().form(3)) {
            List<Thread> writers = nodes.all.stream()
                    .map(node -> new Thread(() -> LogCluster.submit(node, node.id + "-", 500)))
                    .toList();
            writers.forEach(Thread::start);
            nodes.await(
                    "all commands", LogCluster.SOON, () -> nodes.get(0).tally().count() == 1500);
            assertEquals(1500, nodes.agree());
            assertEquals(nodes.get(0).tally().words(), nodes.get(2).tally().words());
        }
    }

    @Test
    void theLastNodesLogIsCompleteWhenReplayedAlone() {
        try (LogCluster nodes = nodes().form(3)) {
            Node last = nodes.follower();
            LogCluster.submit(last, "a", 100);
            nodes.running().forEach(Node::kill);
            last.restart();
            assertEquals(0, last.tally().count(), "nothing is applied without a quorum");
            long term = last.log().status().term();
            last.kill();
            last.start(Start.ALONE);
            assertEquals(100, LogCluster.get(last.log().barrier()));
            assertEquals(100, last.tally().count());
            assertEquals(1, nodes.voters(last));
            assertEquals(term + 1, last.log().status().term(), "the first election succeeds");
        }
    }

    @Test
    void aWriteIsVisibleOnTheSubmittingNode() {
        try (LogCluster nodes = nodes().form(3)) {
            Node follower = nodes.follower();
            for (int i = 1; i <= 50; i++) {
                byte[] place = LogCluster.get(follower.log().submit(LogCluster.bytes("w" + i)));
                assertEquals(i, java.nio.ByteBuffer.wrap(place).getLong());
                assertTrue(follower.tally().count() >= i);
                assertEquals(i, LogCluster.get(follower.log().barrier()));
            }
        }
    }

    @Test
    void aWriteOnAFollowerOfAnIdleClusterIsQuick() {
        try (LogCluster nodes = nodes().form(3)) {
            Node follower = nodes.follower();
            List<Long> took = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                String word = "idle-" + i;
                long start = System.nanoTime();
                LogCluster.get(follower.log().submit(LogCluster.bytes(word)));
                took.add((System.nanoTime() - start) / 1_000);
                nodes.pause(Duration.ofMillis(13));
            }
            took.sort(null);
            MeasurementReport.note("write on a follower, idle, p50", took.get(20) + " us, max " + took.get(39) + " us");
        }
    }

    @Test
    void aLostLeaderIsReplacedAtOnceAndNothingAcknowledgedIsLost() {
        try (LogCluster nodes = nodes().form(3)) {
            LogCluster.submit(nodes.get(0), "before-", 100);
            Node leader = nodes.leader();
            Node other = nodes.follower();
            leader.kill();
            long took = millis(() -> LogCluster.submit(other, "after-", 1));
            MeasurementReport.note("first write after a kill of the leader", took + " ms");
            assertEquals(101, nodes.agree());
            leader.restart();
            assertEquals(101, nodes.agree());
        }
    }

    @Test
    void aFrozenLeaderIsReplacedAndBecomesAFollower() {
        try (LogCluster nodes = nodes().form(3)) {
            Node leader = nodes.leader();
            List<Node> others = nodes.others(leader);
            nodes.hub.freeze(leader.id);
            long took = millis(() -> LogCluster.submit(others.get(0), "meanwhile-", 10));
            MeasurementReport.note("first write after a freeze of the leader", took + " ms");
            nodes.hub.thaw(leader.id);
            assertEquals(10, nodes.agree());
            nodes.expect(nodes.leader() != leader, "the replaced leader has stepped down");
            LogCluster.submit(leader, "awake-", 1);
            assertEquals(11, nodes.agree());
        }
    }

    @Test
    void aMinorityRefusesWritesAndRecovers() throws Exception {
        LogTuning hasty = new LogTuning(
                LogTuning.LAN.election(),
                LogTuning.LAN.heartbeat(),
                LogTuning.LAN.request(),
                Duration.ofSeconds(8),
                LogTuning.LAN.pending());
        try (LogCluster nodes = new LogCluster(directory, this::engine, RecordingMachine::new, hasty).form(3)) {
            Node leader = nodes.leader();
            List<Node> others = nodes.others(leader);
            nodes.hub.isolate(leader.id, nodes.ids());
            CompletableFuture<byte[]> lonely =
                    leader.log().submit(LogCluster.bytes("lonely")).toCompletableFuture();
            long took = millis(() -> nodes.await(
                    "the isolated leader to step down",
                    LogCluster.SOON,
                    () -> !leader.log().status().leading()));
            MeasurementReport.note("an isolated leader steps down after", took + " ms");
            LogCluster.submit(others.get(0), "majority-", 20);
            ExecutionException refused = assertThrows(ExecutionException.class, () -> lonely.get(90, TimeUnit.SECONDS));
            CommandInFlightException inFlight = assertInstanceOf(CommandInFlightException.class, refused.getCause());
            long silence = nodes.hub.timers().nanos() - leader.log().status().lastQuorumContact();
            assertTrue(silence > 1_500_000_000L, "last quorum contact " + silence / 1_000_000 + " ms ago");
            nodes.hub.heal();
            LogCluster.submit(leader, "healed-", 1);
            inFlight.result().toCompletableFuture().get(90, TimeUnit.SECONDS);
            assertEquals(22, nodes.agree(), "the command that was in flight has taken effect once");
        }
    }

    @Test
    void everyNodeTracksItsLastQuorumContact() {
        try (LogCluster nodes = nodes().form(3)) {
            nodes.pause(Duration.ofMillis(300));
            for (Node node : nodes.all) {
                long age = nodes.hub.timers().nanos() - node.log().status().lastQuorumContact();
                nodes.expect(age < 250_000_000L, "last quorum contact " + age / 1_000_000 + " ms ago");
            }
            AtomicLong worst = new AtomicLong();
            for (int i = 0; i < 3; i++) { // both the new and the former leader keep reporting quorum contact
                nodes.transfer(
                        nodes.leader(),
                        () -> nodes.all.forEach(node -> worst.accumulateAndGet(
                                nodes.hub.timers().nanos() - node.log().status().lastQuorumContact(), Math::max)));
            }
            nodes.expect(worst.get() < 700_000_000L, "last quorum contact " + worst.get() / 1_000_000 + " ms ago");
            Node leader = nodes.leader();
            Node cut = nodes.follower();
            nodes.hub.isolate(cut.id, nodes.ids());
            nodes.pause(Duration.ofMillis(1500));
            assertTrue(nodes.losesTouch(cut), "an isolated node must stop renewing its lease");
            long now = nodes.hub.timers().nanos();
            nodes.expect(
                    now - cut.log().status().lastQuorumContact() > 1_000_000_000L,
                    "an isolated node has no quorum contact");
            nodes.expect(
                    now - leader.log().status().lastQuorumContact() < 250_000_000L,
                    "the leader has contact with the other follower");
        }
    }

    @Test
    void aReturningNodeDoesNotDeposeTheLeader() {
        try (LogCluster nodes = nodes().form(3)) {
            Node leader = nodes.leader();
            Node away = nodes.follower();
            long term = leader.log().status().term();
            nodes.hub.isolate(away.id, nodes.ids());
            LogCluster.submit(leader, "while-away-", 20);
            nodes.pause(Duration.ofMillis(2000));
            nodes.hub.heal();
            LogCluster.submit(away, "back-", 1);
            assertEquals(21, nodes.agree());
            away.kill();
            LogCluster.submit(leader, "while-dead-", 20);
            away.restart();
            LogCluster.submit(away, "again-", 1);
            assertEquals(42, nodes.agree());
            for (int i = 0; i < 4; i++) { // it reaches the other follower but not the leader, so it starts a pre-vote
                nodes.hub.silence(leader.id, away.id);
                nodes.pause(Duration.ofMillis(700));
                nodes.hub.heal();
                nodes.pause(Duration.ofMillis(100));
            }
            nodes.expect(leader.log().status().leading(), "the leader keeps its leadership");
            nodes.expect(term == leader.log().status().term(), "no election took place");
        }
    }

    @Test
    void unreplicatedEntriesOfALostLeaderNeverTakeEffect() {
        try (LogCluster nodes = nodes().form(3)) {
            LogCluster.submit(nodes.get(0), "both-", 10);
            Node leader = nodes.leader();
            List<Node> others = nodes.others(leader);
            nodes.hub.isolate(leader.id, nodes.ids());
            for (int i = 0; i < 5; i++) {
                leader.log().submit(LogCluster.bytes("lost-" + i));
            }
            LogCluster.submit(others.get(0), "kept-", 5);
            leader.kill();
            nodes.hub.heal();
            leader.restart();
            LogCluster.submit(others.get(0), "then-", 5);
            assertEquals(20, nodes.agree());
            assertFalse(leader.tally().words().contains("lost-0"));
        }
    }

    @Test
    void allNodesRecoverFromDisk() {
        try (LogCluster nodes = nodes().form(3)) {
            LogCluster.submit(nodes.get(1), "kept-", 300);
            nodes.agree();
            nodes.all.forEach(Node::kill);
            nodes.all.forEach(Node::restart);
            LogCluster.submit(nodes.get(2), "new-", 1);
            assertEquals(301, nodes.agree());
            nodes.awaitVoters(nodes.get(0), 3);
        }
    }

    @Test
    void nodesJoinUnderLoad() {
        try (LogCluster nodes = nodes().form(1)) {
            WriteLoad load = new WriteLoad(nodes, 2);
            nodes.pause(Duration.ofMillis(100));
            for (int i = 0; i < 4; i++) {
                MeasurementReport.note(
                        "join under load", millis(() -> nodes.add().join()) + " ms");
            }
            load.finish();
            nodes.agree();
            load.check();
            nodes.running().forEach(node -> nodes.awaitVoters(node, 5));
        }
    }

    @Test
    void removalOfAMemberIsPermanent() {
        try (LogCluster nodes = nodes().form(4)) {
            Node leader = nodes.leader();
            Node gone = nodes.follower();
            LogCluster.get(leader.log().remove(gone.id));
            LogCluster.get(leader.log().remove(gone.id));
            nodes.awaitVoters(leader, 3);
            nodes.await("the removed node to learn of its removal", LogCluster.SOON, () -> !nodes.knows(gone, gone.id));
            nodes.pause(Duration.ofMillis(500));
            nodes.expect(leader.log().status().leading(), "a removed node starts no election");
            assertThrows(AssertionError.class, () -> LogCluster.get(gone.log().join(List.of(leader.id))));
            gone.kill();

            Node self = nodes.follower();
            LogCluster.get(self.log().remove(self.id));
            nodes.await("the removed node to learn of its removal", LogCluster.SOON, () -> !nodes.knows(self, self.id));
            self.kill();
            nodes.awaitVoters(leader, 2);
            LogCluster.submit(leader, "two-", 1);
            assertEquals(1, nodes.agree());
        }
    }

    @Test
    void theLeaderCanBeRemovedByItselfAndByOthers() {
        try (LogCluster nodes = nodes().form(4)) {
            Node first = nodes.leader();
            LogCluster.get(first.log().remove(first.id));
            first.kill();
            Node second = nodes.leader();
            LogCluster.get(nodes.follower().log().remove(second.id));
            second.kill();
            nodes.awaitVoters(nodes.leader(), 2);
            LogCluster.submit(nodes.follower(), "left-", 5);
            assertEquals(5, nodes.agree());
        }
    }

    @Test
    void leadershipIsHandedOverWithoutAGap() {
        try (LogCluster nodes = nodes().form(3)) {
            Node leader = nodes.leader();
            WriteLoad load = new WriteLoad(nodes, 1);
            long took = millis(() -> nodes.transfer(leader, () -> {}));
            MeasurementReport.note("handing over leadership", took + " ms");
            nodes.expect(nodes.leader() != leader, "another node is the leader");
            load.finish();
            nodes.agree();
            load.check();
        }
    }

    @Test
    void disksAreWipedAndReplacedThreeTimesWithASnapshotPresent() {
        try (LogCluster nodes = nodes().form(3)) {
            LogCluster.submit(nodes.get(0), "a-command-of-some-length-so-that-the-log-grows-", 60_000);
            nodes.agree();
            nodes.all.stream().map(node -> compact(node.log())).toList().forEach(LogCluster::get);
            for (int round = 0; round < 3; round++) {
                LogCluster.submit(nodes.leader(), "round-" + round + "-", 100);
                Node lost = nodes.follower();
                lost.kill();
                lost.wipe();
                LogCluster.get(nodes.leader().log().remove(lost.id));
                Node fresh = nodes.add().join();
                nodes.awaitVoters(fresh, 3);
                assertEquals(60_000 + 100L * (round + 1), nodes.agree());
            }
            Node old = nodes.leader();
            old.kill();
            LogCluster.submit(nodes.leader(), "end-", 1);
            assertEquals(60_301, nodes.agree());
            List<Node> left = nodes.running();
            left.forEach(Node::kill);
            left.forEach(Node::restart);
            old.restart();
            LogCluster.submit(old, "last-", 1);
            assertEquals(60_302, nodes.agree());
        }
    }

    @Test
    void theCommandQueueIsBounded() {
        LogTuning small = new LogTuning(
                LogTuning.LAN.election(),
                LogTuning.LAN.heartbeat(),
                LogTuning.LAN.request(),
                Duration.ofMillis(300),
                10_000);
        try (LogCluster nodes = new LogCluster(directory, this::engine, RecordingMachine::new, small)) {
            Node one = nodes.add().start(Start.JOIN);
            List<CompletableFuture<byte[]>> done = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                done.add(one.log().submit(new byte[1000]).toCompletableFuture());
            }
            assertTrue(done.stream()
                            .filter(CompletableFuture::isCompletedExceptionally)
                            .count()
                    > 85);
            done.forEach(one1 -> assertThrows(ExecutionException.class, () -> one1.get(90, TimeUnit.SECONDS)));
        }
    }

    @Test
    void aLogIsOpenedOnlyByItsOwner() {
        try (LogCluster nodes = nodes().form(1)) {
            Node one = nodes.get(0);
            LogCluster.submit(one, "x", 1);
            one.kill();
            NodeId other = NodeId.random(new java.security.SecureRandom());
            String message = nodes.refused(other, one.directory, Start.RESUME);
            assertTrue(message.contains(one.id.value()) && message.contains(other.value()), message);
            one.wipe();
            String missing = nodes.refused(one.id, one.directory, Start.RESUME);
            assertTrue(missing.contains("there is no log") && missing.contains("remove node"), missing);
        }
    }

    @Test
    void leadersAreKilledUnderLoadAndNothingAcknowledgedIsLost() {
        int kills = Integer.getInteger("trestle.kills", 10);
        try (LogCluster nodes = nodes().form(3)) {
            WriteLoad load = new WriteLoad(nodes, 3);
            List<Long> outages = new ArrayList<>();
            for (int i = 0; i < kills; i++) {
                nodes.pause(Duration.ofMillis(150));
                Node leader = nodes.leader();
                Node other = nodes.follower();
                leader.kill();
                long start = System.nanoTime();
                LogCluster.get(other.log().submit(LogCluster.bytes("probe-" + i)));
                outages.add((System.nanoTime() - start) / 1_000_000);
                leader.restart();
                LogCluster.get(leader.log().barrier());
            }
            load.finish();
            nodes.agree();
            load.check();
            outages.sort(null);
            MeasurementReport.kills(outages, load.acknowledged());
        }
    }

    @Test
    void twentyThousandCommandsAtOnceAreCommitted() {
        try (LogCluster nodes =
                new LogCluster(directory, this::engine, () -> new RecordingMachine(1000), LogCluster.TUNING).form(3)) {
            LogCluster.submit(nodes.leader(), "warm-", 20_000);
            long took = millis(() -> LogCluster.submit(nodes.leader(), "hundred-bytes-".repeat(7), 20_000));
            MeasurementReport.note("20,000 commands of 100 bytes through the leader", took + " ms");
            long via = millis(() -> LogCluster.submit(nodes.follower(), "hundred-bytes-".repeat(7), 20_000));
            MeasurementReport.note("20,000 commands of 100 bytes through a follower", via + " ms");
            assertEquals(60_000, nodes.agree());
        }
    }
}
