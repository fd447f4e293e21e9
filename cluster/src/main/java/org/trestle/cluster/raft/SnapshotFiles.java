package org.trestle.cluster.raft;

import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.protocols.raft.storage.snapshot.SnapshotDescriptor;
import io.atomix.protocols.raft.storage.snapshot.SnapshotStore;
import io.atomix.storage.StorageException;
import io.atomix.utils.time.WallClockTimestamp;
import java.io.File;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.log.StateMachine;

/** Atomix's snapshot store, changed so that a new snapshot is never completely in memory. */
final class SnapshotFiles extends SnapshotStore {
    private static final String UNFINISHED = ".part";

    /**
     * The log grows to at most this size while other members may need it, and to at most the free disk space. Atomix keeps
     * a buffer of a sixth of each segment, so these buffers then fill an eighth of the heap.
     */
    private static final long MAX_RETAINED_LOG_BYTES =
            Math.min(1L << 30, Runtime.getRuntime().maxMemory() / 4 * 3);

    private final AtomicLong receivedBytes = new AtomicLong();
    private final RaftStorage storage;
    private final DeduplicatingStateMachine replica;
    private final TopologyView topology;
    private final LogWriteGuard writes;
    private volatile long discardedEarly;

    SnapshotFiles(RaftStorage storage, DeduplicatingStateMachine replica, TopologyView topology, LogWriteGuard writes) {
        super(storage);
        this.storage = storage;
        this.replica = replica;
        this.topology = topology;
        this.writes = writes;
        File[] unfinished = storage.directory().listFiles((folder, name) -> name.endsWith(UNFINISHED));
        for (File file : unfinished == null ? new File[0] : unfinished) {
            if (!file.delete()) {
                throw new StorageException("cannot delete " + file);
            }
        }
    }

    @Override
    public Snapshot newTemporarySnapshot(long index, WallClockTimestamp timestamp) {
        SnapshotDescriptor descriptor = SnapshotDescriptor.builder()
                .withIndex(index)
                .withTimestamp(timestamp.unixTimestamp())
                .build();
        Path folder = storage.directory().toPath();
        String name = storage.prefix() + "-" + index;
        return new SnapshotOnDisk(
                this, descriptor, folder.resolve(name + UNFINISHED), folder.resolve(name + ".snapshot"));
    }

    /** Returns whether a snapshot at this index or a later one exists. */
    boolean has(long index) {
        Snapshot newest = getCurrentSnapshot();
        return newest != null && newest.index() >= index;
    }

    /** Returns whether the snapshot that this node has taken may replace the log. Runs on the apply thread. */
    boolean mayReplaceLog() {
        if (topology.mayDiscard(replica.capturedPosition())) {
            return true;
        }
        File[] segments = storage.directory().listFiles((folder, name) -> name.endsWith(".log"));
        long bytes = segments == null
                ? 0
                : Arrays.stream(segments).mapToLong(File::length).sum();
        if (bytes < Math.min(MAX_RETAINED_LOG_BYTES, storage.directory().getUsableSpace())) {
            return false;
        }
        discardedEarly = replica.capturedPosition();
        return true;
    }

    /** See {@link org.trestle.cluster.log.ReplicatedLog#discardedEarly}. Thread-safe. */
    long discardedEarly() {
        return discardedEarly;
    }

    /** Returns the total snapshot bytes received from other nodes, which shows whether a transfer makes progress. */
    long receivedBytes() {
        return receivedBytes.get();
    }

    void receivedBytes(int bytes) {
        receivedBytes.addAndGet(bytes);
    }

    StateMachine.@Nullable Image captured() {
        return replica.captured();
    }

    /** Stops the process after a failed write, unless the log has been closed or moved meanwhile. Atomix would never compact again. */
    StorageException writeFailed(IOException failure) {
        return failure instanceof ClosedChannelException || failure instanceof NoSuchFileException
                ? new StorageException(failure)
                : writes.stop(failure);
    }

    /** Runs the task on a new thread. A failure stops the process. */
    CompletableFuture<Void> inBackground(LogWriteGuard.Write writing) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        new Thread(
                        () -> {
                            try {
                                writing.run();
                                done.complete(null);
                            } catch (ClosedChannelException closed) {
                                // The log was closed meanwhile. The partial file is deleted at the next start.
                                done.completeExceptionally(closed);
                            } catch (IOException | RuntimeException failure) {
                                done.completeExceptionally(replica.haltOnWriteFailure(failure));
                            }
                        },
                        "raft-snapshot")
                .start();
        return done;
    }
}
