package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.roles.FollowerRole;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.utils.concurrent.Scheduled;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogCluster;
import org.trestle.cluster.log.LogCluster.Node;
import org.trestle.cluster.log.LogEngine;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.RecordingMachine;
import org.trestle.cluster.log.StateMachine;

/** Black-box tests of the safety guards that the engine adds to Atomix. */
final class AtomixGuardsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    Path directory = Path.of("unset");

    private static LogEngine engine() {
        return new AtomixEngine(new AtomixEngine.Options(1 << 20, 600 << 10, Duration.ofSeconds(30), why -> {}, null));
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
                emptied.start(LogEngine.Start.JOIN);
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
                leader.kill();
                nodes.await(
                        "the third node to lead",
                        TIMEOUT,
                        () -> nodes.others(leader).stream()
                                .anyMatch(node -> node.log().status().leading()));
                assertFalse(
                        aside.log().status().leading(), "the draining node has left the election to the other node");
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
    void aCommandWhoseSessionWasLostTakesEffectOnce() {
        AtomixEngine.Options options =
                new AtomixEngine.Options(1 << 20, 600 << 10, Duration.ofSeconds(1), why -> {}, null);
        try (LogCluster nodes = new LogCluster(
                        directory, () -> new AtomixEngine(options), RecordingMachine::new, LogCluster.TUNING)
                .form(3)) {
            Node leader = nodes.leader();
            Node cut = nodes.follower();
            LogCluster.submit(cut, "before-", 3);
            nodes.hub.silence(leader.id, cut.id); // it can still send, but receives no responses
            CompletableFuture<byte[]> unanswered =
                    cut.log().submit(LogCluster.bytes("once")).toCompletableFuture();
            nodes.await(
                    "the command on the leader",
                    LogCluster.SOON,
                    () -> leader.tally().count() == 4);
            nodes.hub.isolate(cut.id, nodes.ids());
            nodes.pause(Duration.ofMillis(2500));
            nodes.hub.heal();
            LogCluster.get(unanswered);
            LogCluster.submit(cut, "after-", 2);
            assertEquals(6, nodes.agree());
            assertEquals(
                    List.of("before-0", "before-1", "before-2", "once", "after-0", "after-1"),
                    cut.tally().words());
        }
    }

    @Test
    void commandsQueuedBehindAnExpiredOneFailToo() {
        LogTuning hasty = new LogTuning(
                LogCluster.TUNING.election(),
                LogCluster.TUNING.heartbeat(),
                LogCluster.TUNING.request(),
                Duration.ofSeconds(3),
                LogCluster.TUNING.pending());
        try (LogCluster nodes =
                new LogCluster(directory, AtomixGuardsTest::engine, RecordingMachine::new, hasty).form(3)) {
            Node cut = nodes.follower();
            LogCluster.submit(cut, "before-", 1);
            nodes.hub.isolate(cut.id, nodes.ids());
            cut.log().submit(LogCluster.bytes("under way"));
            nodes.pause(Duration.ofMillis(100));
            CompletableFuture<byte[]> first =
                    cut.log().submit(LogCluster.bytes("first")).toCompletableFuture();
            nodes.pause(Duration.ofSeconds(2));
            CompletableFuture<byte[]> second =
                    cut.log().submit(LogCluster.bytes("second")).toCompletableFuture();
            assertThrows(AssertionError.class, () -> LogCluster.get(first));
            nodes.hub.heal();
            assertThrows(AssertionError.class, () -> LogCluster.get(second));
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
    void olderMembersGetFullHeartbeats() {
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

    @Test
    void logReadersAreClosed() {
        try (LogCluster nodes = nodes(10).form(3)) {
            for (int i = 0; i < 12; i++) {
                nodes.handOver(nodes.leader(), () -> {});
            }
            for (Node node : nodes.all) {
                int open = ((AtomixLog) node.log()).openReaders();
                assertTrue(open <= 8, "readers open: " + open);
            }
        }
    }

    @Test
    void manyCommandsNeedBoundedMemoryAndDisk() throws IOException {
        int total = Boolean.getBoolean("trestle.long") ? 1_000_000 : 200_000;
        AtomixEngine.Options options =
                new AtomixEngine.Options(8 << 20, 640 << 10, Duration.ofSeconds(30), why -> {}, null);
        try (LogCluster nodes = new LogCluster(
                        directory, () -> new AtomixEngine(options), () -> new RecordingMachine(10), LogCluster.TUNING)
                .form(3)) {
            Node leader = nodes.leader();
            for (int done = 0; done < total; done += 20_000) {
                LogCluster.submit(
                        leader, "a-command-that-is-about-a-hundred-bytes-long-".repeat(2) + done + "-", 20_000);
            }
            assertEquals(total, nodes.agree());
            nodes.await("old log segments to be deleted", LogCluster.SOON, () -> bytes(leader.directory) < 20 << 20);
            System.gc();
            long heap =
                    Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
            System.out.println("measured: " + total + " commands: disk of a node " + (bytes(leader.directory) >> 10)
                    + " KiB, heap of three nodes " + (heap >> 20) + " MiB");
            assertTrue(heap < 200 << 20, "heap " + heap);
        }
    }

    @Test
    void aSnapshotIsNotReplacedWhileItIsBeingSent() {
        try (LogCluster nodes = nodes(10).form(2)) {
            LogCluster.submit(nodes.leader(), "words-of-some-length-to-fill-the-log-quickly-", 50_000);
            RaftContext raft = ((AtomixLog) nodes.leader().log()).context();
            CompletableFuture<List<Boolean>> compactable = new CompletableFuture<>();
            raft.getThreadContext().execute(() -> {
                RaftMemberContext member =
                        raft.getCluster().getRemoteMemberStates().get(0);
                member.setNextSnapshotIndex(7);
                boolean sending = raft.getLog().isCompactable(raft.getLastApplied());
                member.setNextSnapshotIndex(0);
                compactable.complete(List.of(sending, raft.getLog().isCompactable(raft.getLastApplied())));
            });
            assertEquals(List.of(false, true), LogCluster.get(compactable));
        }
    }

    private static long bytes(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        } catch (IOException failure) {
            throw new java.io.UncheckedIOException(failure);
        }
    }

    @Test
    void aSnapshotThatCannotBeWrittenStopsTheNode() {
        List<String> halts = new CopyOnWriteArrayList<>();
        StateMachine broken = new StateMachine() {
            @Override
            public byte[] apply(long index, byte[] command) {
                return command;
            }

            @Override
            public void snapshot(DataOutput out) throws IOException {
                throw new IOException("no room");
            }

            @Override
            public void restore(long index, DataInput in) {}
        };
        ReplicatedMachine replica = new ReplicatedMachine(broken, new AppliedIndex(), halts::add, () -> {});
        assertThrows(IllegalStateException.class, replica::capture);
        assertEquals(List.of("cannot write a snapshot"), halts);
    }

    @Test
    void aRepeatedBatchTakesEffectOnceAndGetsTheSameAnswer() {
        RecordingMachine tally = new RecordingMachine();
        ReplicatedMachine replica = new ReplicatedMachine(tally, new AppliedIndex(), why -> {}, () -> {});
        byte[] batch =
                new Batch(7, 3, 1, Batch.Kind.COMMANDS, List.of(LogCluster.bytes("a"), LogCluster.bytes("b"))).encode();
        byte[] first = replica.apply(10, batch);
        byte[] again = replica.apply(11, batch);
        assertEquals(List.of("a", "b"), tally.words());
        assertEquals(List.copyOf(hex(first)), List.copyOf(hex(again)));
        byte[] nextRun = new Batch(7, 12, 1, Batch.Kind.COMMANDS, List.of(LogCluster.bytes("c"))).encode();
        replica.apply(13, nextRun);
        replica.apply(14, batch);
        assertEquals(List.of("a", "b", "c"), tally.words());
    }

    private static List<String> hex(byte[] results) {
        return Batch.decodeResults(results).stream()
                .map(java.util.HexFormat.of()::formatHex)
                .toList();
    }

    @Test
    void engineStateSurvivesASnapshot() throws IOException {
        RecordingMachine tally = new RecordingMachine();
        ReplicatedMachine replica = new ReplicatedMachine(tally, new AppliedIndex(), why -> {}, () -> {});
        NodeId gone = new NodeId("00000000000000ab");
        byte[] batch = new Batch(7, 3, 1, Batch.Kind.COMMANDS, List.of(LogCluster.bytes("a"))).encode();
        replica.apply(10, batch);
        byte[] id =
                java.nio.ByteBuffer.allocate(8).putLong(MemberIds.number(gone)).array();
        replica.apply(11, new Batch(7, 3, 2, Batch.Kind.RETIRE, List.of(id)).encode());
        replica.capture();
        StateMachine.Image image = java.util.Objects.requireNonNull(replica.captured());
        replica.apply(12, new Batch(7, 3, 3, Batch.Kind.COMMANDS, List.of(LogCluster.bytes("later"))).encode());
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        byte[] header = SnapshotBody.write(image, body);

        RecordingMachine other = new RecordingMachine();
        AppliedIndex applied = new AppliedIndex();
        ReplicatedMachine copy = new ReplicatedMachine(other, applied, why -> {}, () -> {});
        copy.restore(header, new ByteArrayInputStream(body.toByteArray()));
        assertEquals(1, copy.position());
        assertEquals(11, applied.index());
        assertTrue(copy.retired(gone));
        assertFalse(copy.retired(new NodeId("00000000000000ac")));
        copy.apply(12, batch);
        assertEquals(List.of("a"), other.words());
    }

    @Test
    void onlyProtocolClassesAreDeserialized() {
        byte[] good = RaftCodec.encode("word", 1, 2);
        assertEquals("word", RaftCodec.decode(good).message());
        assertThrows(RuntimeException.class, () -> RaftCodec.encode(new java.io.File("/"), 0, 0));
        byte[] otherVersion = good.clone();
        otherVersion[0] = 9;
        assertThrows(IllegalArgumentException.class, () -> RaftCodec.decode(otherVersion));
        byte[] otherClass = good.clone();
        otherClass[17] = 127;
        otherClass[18] = 127;
        assertThrows(RuntimeException.class, () -> RaftCodec.decode(otherClass));
    }

    @Test
    void aBatchWithAnExcessiveLengthIsRefused() {
        byte[] bytes = new Batch(1, 1, 1, Batch.Kind.BARRIER, List.of(new byte[0])).encode();
        bytes[26] = 127;
        assertThrows(IllegalArgumentException.class, () -> Batch.decode(bytes));
        bytes[0] = 2;
        assertThrows(IllegalArgumentException.class, () -> Batch.decode(bytes));
    }

    @Test
    void anIdleLogIsCompactedBeforeItsSegmentIsFull() {
        AtomixEngine.Options lively =
                new AtomixEngine.Options(8 << 20, 600 << 10, Duration.ofSeconds(2), why -> {}, null);
        try (LogCluster nodes = new LogCluster(
                        directory, () -> new AtomixEngine(lively), RecordingMachine::new, LogCluster.TUNING)
                .form(3)) {
            for (int i = 0; i < IdleSegmentRoller.ENTRIES; i++) {
                LogCluster.submit(nodes.get(0), i + "-", 1);
            }
            nodes.await(
                    "the first segments to be deleted",
                    LogCluster.SOON,
                    () -> nodes.all.stream().noneMatch(node -> Files.exists(node.directory.resolve("raft-1.log"))));
            nodes.all.forEach(Node::kill);
            nodes.all.forEach(Node::restart);
            LogCluster.submit(nodes.leader(), "end-", 1);
            assertEquals(IdleSegmentRoller.ENTRIES + 1, nodes.agree());
        }
    }
}
