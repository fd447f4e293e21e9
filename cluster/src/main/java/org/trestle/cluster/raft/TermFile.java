package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.system.MetaStore;
import io.atomix.utils.serializer.Serializer;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Stores the term in Atomix's format, with one flush. It stores no vote, because {@link RaftSafetyGuards} grants none in the term
 * that a node finds at its start. Atomix flushes the file four times for an election, and whenever it loses sight of the leader.
 * Runs on the Raft thread.
 */
@SuppressWarnings("UnsynchronizedOverridesSynchronized") // The overrides share no buffer.
final class TermFile extends MetaStore {
    static final String FILE = LogDirectory.PREFIX + ".meta";

    private final FileChannel file;
    private final LogFlusher flusher;
    private final LogWriteGuard writes;

    private TermFile(RaftStorage storage, LogFlusher flusher, LogWriteGuard writes) throws IOException {
        super(storage, Serializer.using(AtomixSerialization.STORAGE));
        super.close(); // The files that the superclass has opened are not used.
        this.file = FileChannel.open(writes.directory().resolve(FILE), StandardOpenOption.WRITE);
        this.flusher = flusher;
        this.writes = writes;
    }

    /** Replaces the store from which Atomix has read the term. */
    static void set(RaftContext raft, LogWriteGuard writes) throws ReflectiveOperationException, IOException {
        Field store = CachingRaftLog.field(RaftContext.class, "meta");
        ((MetaStore) store.get(raft)).close();
        store.set(raft, new TermFile(raft.getStorage(), CachingRaftLog.flusherOf(raft), writes));
    }

    static TermFile of(RaftContext raft) {
        try {
            return (TermFile) CachingRaftLog.field(RaftContext.class, "meta").get(raft);
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Returns the stored term, or 0 if there is none. */
    static long read(Path directory) throws IOException {
        Path path = directory.resolve(FILE);
        byte[] bytes = Files.exists(path) ? Files.readAllBytes(path) : new byte[0];
        return bytes.length < Long.BYTES ? 0 : ByteBuffer.wrap(bytes).getLong();
    }

    @Override
    public void storeTerm(long term) {
        writes.run(() -> {
            file.write(ByteBuffer.allocate(Long.BYTES).putLong(0, term), 0);
            flusher.flushTerm(file);
        });
    }

    @Override
    public void storeVote(@Nullable MemberId vote) {}

    @Override
    public void close() {
        writes.run(file::close);
    }
}
