package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LaterReleaseException;
import org.trestle.cluster.log.LogCluster;
import org.trestle.cluster.log.LogCluster.Node;
import org.trestle.cluster.log.LogTuning;
import org.trestle.cluster.log.RecordingMachine;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.log.StateMachine;
import org.trestle.cluster.state.ClusterState;

/** Tests of the guards that the engine adds to Atomix for commands, compaction, snapshots and their encoding. */
@Tag("slow")
final class AtomixLogGuardsTest {
    @TempDir
    Path directory = Path.of("unset");

    private static ReplicatedLogFactory engine() {
        return new AtomixLogFactory(new AtomixLogFactory.Options(
                1 << 20, 600 << 10, Duration.ofSeconds(30), why -> {}, null, () -> new SystemLogDisk(nanos -> {})));
    }

    private LogCluster nodes(int kept) {
        return new LogCluster(
                directory, AtomixLogGuardsTest::engine, () -> new RecordingMachine(kept), LogCluster.TUNING);
    }

    @Test
    void aCommandWhoseSessionWasLostTakesEffectOnce() {
        AtomixLogFactory.Options options = new AtomixLogFactory.Options(
                1 << 20, 600 << 10, Duration.ofSeconds(1), why -> {}, null, () -> new SystemLogDisk(nanos -> {}));
        try (LogCluster nodes = new LogCluster(
                        directory, () -> new AtomixLogFactory(options), RecordingMachine::new, LogCluster.TUNING)
                .form(3)) {
            Node leader = nodes.leader();
            Node cut = nodes.follower();
            LogCluster.submit(cut, "before-", 3);
            // A follower can know a result before the leader's response, and its next command may wait for that
            // response.
            nodes.agree();
            LogCluster.get(leader.log().barrier());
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
                new LogCluster(directory, AtomixLogGuardsTest::engine, RecordingMachine::new, hasty).form(3)) {
            Node cut = nodes.follower();
            LogCluster.submit(cut, "before-", 1);
            nodes.hub.isolate(cut.id, nodes.ids());
            cut.log().submit(LogCluster.bytes("in flight"));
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
    void aCommandThatFailsOnANodeWithoutALeaderNeverTakesEffect() {
        LogTuning hasty = new LogTuning(
                LogCluster.TUNING.election(),
                LogCluster.TUNING.heartbeat(),
                LogCluster.TUNING.request(),
                Duration.ofSeconds(1),
                LogCluster.TUNING.pending());
        try (LogCluster nodes =
                new LogCluster(directory, AtomixLogGuardsTest::engine, RecordingMachine::new, hasty).form(3)) {
            Node cut = nodes.follower();
            LogCluster.submit(cut, "before-", 1);
            nodes.hub.isolate(cut.id, nodes.ids());
            nodes.await(
                    "the loss of the leader",
                    LogCluster.SOON,
                    () -> cut.log().status().leader() == null);
            CompletableFuture<byte[]> refused =
                    cut.log().submit(LogCluster.bytes("refused")).toCompletableFuture();
            assertThrows(AssertionError.class, () -> LogCluster.get(refused));
            nodes.hub.heal();
            nodes.await(
                    "the return of the leader",
                    LogCluster.SOON,
                    () -> cut.log().status().leader() != null);
            LogCluster.submit(cut, "after-", 1);
            assertEquals(List.of("before-0", "after-0"), cut.tally().words());
        }
    }

    @Test
    void logReadersAreClosed() {
        try (LogCluster nodes = nodes(10).form(3)) {
            for (int i = 0; i < 12; i++) {
                nodes.transfer(nodes.leader(), () -> {});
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
        AtomixLogFactory.Options options = new AtomixLogFactory.Options(
                8 << 20, 640 << 10, Duration.ofSeconds(30), why -> {}, null, () -> new SystemLogDisk(nanos -> {}));
        try (LogCluster nodes = new LogCluster(
                        directory,
                        () -> new AtomixLogFactory(options),
                        () -> new RecordingMachine(10),
                        LogCluster.TUNING)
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
        DeduplicatingStateMachine replica =
                new DeduplicatingStateMachine(broken, new AppliedIndex(), halts::add, () -> {});
        assertThrows(IllegalStateException.class, replica::capture);
        assertEquals(List.of("cannot write a snapshot"), halts);
    }

    @Test
    void aRepeatedBatchTakesEffectOnceAndGetsTheSameAnswer() {
        RecordingMachine tally = new RecordingMachine();
        DeduplicatingStateMachine replica =
                new DeduplicatingStateMachine(tally, new AppliedIndex(), why -> {}, () -> {});
        byte[] batch = new CommandBatch(
                        7, 3, 1, CommandBatch.Kind.COMMANDS, List.of(LogCluster.bytes("a"), LogCluster.bytes("b")))
                .encode();
        byte[] first = replica.apply(10, batch);
        byte[] again = replica.apply(11, batch);
        assertEquals(List.of("a", "b"), tally.words());
        assertEquals(List.copyOf(hex(first)), List.copyOf(hex(again)));
        byte[] nextRun =
                new CommandBatch(7, 12, 1, CommandBatch.Kind.COMMANDS, List.of(LogCluster.bytes("c"))).encode();
        replica.apply(13, nextRun);
        replica.apply(14, batch);
        assertEquals(List.of("a", "b", "c"), tally.words());
    }

    private static List<String> hex(byte[] results) {
        return CommandBatch.decodeResults(results).stream()
                .map(java.util.HexFormat.of()::formatHex)
                .toList();
    }

    @Test
    void engineStateSurvivesASnapshot() throws IOException {
        RecordingMachine tally = new RecordingMachine();
        DeduplicatingStateMachine replica =
                new DeduplicatingStateMachine(tally, new AppliedIndex(), why -> {}, () -> {});
        NodeId gone = new NodeId("00000000000000ab");
        byte[] batch = new CommandBatch(7, 3, 1, CommandBatch.Kind.COMMANDS, List.of(LogCluster.bytes("a"))).encode();
        replica.apply(10, batch);
        byte[] id =
                java.nio.ByteBuffer.allocate(8).putLong(MemberIds.number(gone)).array();
        replica.apply(11, new CommandBatch(7, 3, 2, CommandBatch.Kind.RETIRE, List.of(id)).encode());
        replica.capture();
        StateMachine.Image image = java.util.Objects.requireNonNull(replica.captured());
        replica.apply(
                12, new CommandBatch(7, 3, 3, CommandBatch.Kind.COMMANDS, List.of(LogCluster.bytes("later"))).encode());
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        byte[] header = SnapshotBody.write(image, body);

        RecordingMachine other = new RecordingMachine();
        AppliedIndex applied = new AppliedIndex();
        DeduplicatingStateMachine copy = new DeduplicatingStateMachine(other, applied, why -> {}, () -> {});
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
        byte[] bytes = new CommandBatch(1, 1, 1, CommandBatch.Kind.BARRIER, List.of(new byte[0])).encode();
        bytes[26] = 127;
        assertThrows(IllegalArgumentException.class, () -> CommandBatch.decode(bytes));
    }

    @Test
    void aCommandOrBatchOfALaterReleaseStopsTheNode() {
        byte[] unknownCommand =
                new CommandBatch(7, 3, 1, CommandBatch.Kind.COMMANDS, List.of(new byte[] {1, 99})).encode();
        byte[] unknownFormat = new CommandBatch(7, 3, 1, CommandBatch.Kind.BARRIER, List.of(new byte[0])).encode();
        byte[] unknownKind = unknownFormat.clone();
        unknownFormat[0] = 2;
        unknownKind[1] = 99;
        for (byte[] entry : List.of(unknownCommand, unknownFormat, unknownKind)) {
            List<String> halts = new ArrayList<>();
            AppliedIndex applied = new AppliedIndex();
            DeduplicatingStateMachine replica =
                    new DeduplicatingStateMachine(new ClusterState(Long.MAX_VALUE), applied, halts::add, () -> {});

            assertThrows(LaterReleaseException.class, () -> replica.apply(10, entry));

            assertEquals(List.of("cannot apply a log entry"), halts);
            assertEquals(0, applied.index());
        }
    }

    @Test
    void anIdleLogIsCompactedBeforeItsSegmentIsFull() {
        AtomixLogFactory.Options lively = new AtomixLogFactory.Options(
                8 << 20, 600 << 10, Duration.ofSeconds(2), why -> {}, null, () -> new SystemLogDisk(nanos -> {}));
        try (LogCluster nodes = new LogCluster(
                        directory, () -> new AtomixLogFactory(lively), RecordingMachine::new, LogCluster.TUNING)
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
