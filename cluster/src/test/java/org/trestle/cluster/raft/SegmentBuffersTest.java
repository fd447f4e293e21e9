package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.impl.RaftServiceManager;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.storage.journal.JournalReader;
import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.SegmentedJournal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.log.LogCluster;
import org.trestle.cluster.log.LogCluster.Node;
import org.trestle.cluster.log.RecordingMachine;

/** Each buffer of Atomix's segment writers and readers has twice the maximum size of an entry. */
final class SegmentBuffersTest {
    private static final int COMMANDS = 4000;
    private static final AtomixLogFactory.Options OPTIONS = new AtomixLogFactory.Options(
            1 << 20, 600 << 10, Duration.ofSeconds(30), why -> {}, null, () -> new SystemLogDisk(nanos -> {}));

    @TempDir
    Path directory;

    private record Buffers(int segments, int ofWriters, int ofReaders) {}

    @Test
    void theBuffersDoNotGrowWithTheSegments() throws ReflectiveOperationException {
        try (LogCluster nodes = new LogCluster(
                        directory, () -> new AtomixLogFactory(OPTIONS), RecordingMachine::new, LogCluster.TUNING)
                .form(1)) {
            Node node = nodes.leader();
            RaftContext raft = ((AtomixLog) node.log()).context();
            // A snapshot that never ends keeps the segments.
            CachingRaftLog.field(RaftServiceManager.class, "compactFuture")
                    .set(raft.getServiceManager(), new CompletableFuture<Void>());
            LogCluster.submit(node, "x".repeat(1000), COMMANDS);
            long chain = node.tally().chain();

            Buffers buffers =
                    LogCluster.get(CompletableFuture.supplyAsync(() -> readAll(raft), raft.getThreadContext()));
            assertTrue(buffers.segments() >= 4, buffers.toString());
            assertEquals(new Buffers(buffers.segments(), 1, 0), buffers);

            node.kill();
            node.restart();
            LogCluster.get(node.log().barrier());
            assertEquals(COMMANDS, node.tally().count());
            assertEquals(chain, node.tally().chain());
        }
    }

    /** Reads the whole log, as a leader does for a member that is far behind, and counts the buffers that remain. */
    private static Buffers readAll(RaftContext raft) {
        try (RaftLogReader reader = raft.getLog().openReader(1, JournalReader.Mode.ALL)) {
            while (reader.hasNext()) {
                reader.next();
            }
            SegmentedJournal<?> journal = (SegmentedJournal<?>) field(raft.getLog(), "journal");
            Set<Object> ofWriters = Collections.newSetFromMap(new IdentityHashMap<>());
            int ofReaders = 0;
            for (JournalSegment<?> segment : journal.segments()) {
                ofWriters.add(field(field(segment.writer(), "writer"), "memory"));
                ofReaders += ((Collection<?>) field(segment, "readers")).size();
            }
            return new Buffers(journal.segments().size(), ofWriters.size(), ofReaders);
        } catch (ReflectiveOperationException otherVersion) {
            throw new AssertionError(otherVersion);
        }
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        return CachingRaftLog.field(owner.getClass(), name).get(owner);
    }
}
