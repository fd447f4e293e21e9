package org.trestle.cluster.raft;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LaterReleaseException;
import org.trestle.cluster.log.StateMachine;

/**
 * Wraps the state machine with the engine's own replicated state: the duplicate filter and the retired node IDs. All
 * methods except {@link #retired} and {@link #position} run on the apply thread.
 *
 * <p>Commands are numbered from 1 in the order in which they take effect. The state machine sees that number as the
 * index, because several commands share one Raft log entry.
 */
final class DeduplicatingStateMachine {
    /** The logger name differs from the class name, so that operators' existing log filters keep working. */
    private static final Logger LOG = LoggerFactory.getLogger("org.trestle.cluster.raft.Replica");
    /**
     * The number of removed node IDs that are remembered so that they cannot join again. Older IDs are forgotten; the
     * transport still rejects such a node because it is not in the address book.
     */
    static final int RETIRED_LIMIT = 1024;

    /** Holds the image between {@link #capture} and {@link #captured}, which are called by the same thread. */
    private static final ThreadLocal<StateMachine.Image> CAPTURED = new ThreadLocal<>();

    private final StateMachine stateMachine;
    private final AppliedIndex applied;
    private final ProcessHalter halt;
    private final Runnable changed;
    private final BatchDeduplicator dedup = new BatchDeduplicator();
    private final Set<Long> retiring = new LinkedHashSet<>();
    private volatile Set<Long> retired = Set.of();
    private volatile long position;
    private long raftIndex;
    private long capturedPosition;

    /** Receives each batch that takes effect, with its results. */
    private volatile BiConsumer<CommandBatch, byte[]> batchListener = (batch, results) -> {};

    DeduplicatingStateMachine(StateMachine stateMachine, AppliedIndex applied, ProcessHalter halt, Runnable changed) {
        this.stateMachine = stateMachine;
        this.applied = applied;
        this.halt = halt;
        this.changed = changed;
    }

    /** Returns the number of the last command applied on this node. Thread-safe. */
    long position() {
        return position;
    }

    /** Returns the Raft index of the last entry with commands that has been applied. */
    long raftIndex() {
        return raftIndex;
    }

    /** Returns an independent instance at the same position, which applies further entries to a copy of the state. */
    DeduplicatingStateMachine copyFor(StateMachine copyOfState) {
        DeduplicatingStateMachine copy =
                new DeduplicatingStateMachine(copyOfState, new AppliedIndex(), why -> {}, () -> {});
        copy.dedup.copyFrom(dedup);
        copy.position = position;
        copy.raftIndex = raftIndex;
        return copy;
    }

    /** Returns whether the node was removed, in which case its ID may not join again. Thread-safe. */
    boolean retired(NodeId node) {
        return retired.contains(MemberIds.number(node));
    }

    /** See {@link StateMachine#allowsSnapshot}. Thread-safe. */
    boolean allowsSnapshot() {
        return stateMachine.allowsSnapshot();
    }

    void onBatch(BiConsumer<CommandBatch, byte[]> listener) {
        batchListener = listener;
    }

    /** Returns the number of the last command in the latest snapshot that this node has begun. */
    long capturedPosition() {
        return capturedPosition;
    }

    byte[] apply(long index, byte[] entry) {
        try {
            return applyBatch(index, entry);
        } catch (LaterReleaseException unknown) {
            LOG.error("Cannot apply log entry {}; this node stops: {}", index, unknown.getMessage());
            halt.halt("cannot apply a log entry");
            throw unknown;
        }
    }

    private byte[] applyBatch(long index, byte[] entry) {
        CommandBatch batch = CommandBatch.decode(entry);
        byte[] results = dedup.duplicateResults(batch);
        boolean isNew = results == null;
        if (results == null) {
            results = switch (batch.kind()) {
                case COMMANDS -> commands(batch);
                case BARRIER -> barriers(batch);
                case RETIRE -> retire(batch);
            };
            dedup.applied(batch, results);
        }
        raftIndex = index;
        applied.advance(index);
        changed.run();
        if (isNew) {
            batchListener.accept(batch, results);
        }
        return results;
    }

    private byte[] commands(CommandBatch batch) {
        List<byte[]> results = new ArrayList<>(batch.commands().size());
        for (byte[] command : batch.commands()) {
            long next = position + 1;
            results.add(applyCommand(next, command));
            position = next;
        }
        stateMachine.batchApplied();
        return CommandBatch.encodeResults(results);
    }

    private byte[] applyCommand(long index, byte[] command) {
        try {
            return CommandResultCodec.done(stateMachine.apply(index, command));
        } catch (LaterReleaseException unknown) {
            throw unknown;
        } catch (RuntimeException bug) {
            // Every node fails identically at this index, so the replicas stay equal. The caller receives the failure.
            LOG.error("Command {} failed in the state machine", index, bug);
            return CommandResultCodec.failed(bug.toString());
        }
    }

    private byte[] barriers(CommandBatch batch) {
        byte[] indexResult =
                CommandResultCodec.done(ByteBuffer.allocate(8).putLong(position).array());
        return CommandBatch.encodeResults(Collections.nCopies(batch.commands().size(), indexResult));
    }

    private byte[] retire(CommandBatch batch) {
        for (byte[] id : batch.commands()) {
            long node = ByteBuffer.wrap(id).getLong();
            retiring.add(node);
            dedup.forget(node);
        }
        while (retiring.size() > RETIRED_LIMIT) {
            retiring.remove(retiring.iterator().next());
        }
        retired = Set.copyOf(retiring);
        return CommandBatch.encodeResults(
                Collections.nCopies(batch.commands().size(), CommandResultCodec.done(new byte[0])));
    }

    /**
     * Captures the current state for a snapshot and stores it in a thread-local variable, where {@link #captured} later
     * finds it. A thread-local variable works because Atomix requests the state and then creates the snapshot file on
     * the same thread, within one call.
     */
    void capture() {
        try {
            capturedPosition = position;
            CAPTURED.set(image());
        } catch (IOException | RuntimeException failure) {
            throw haltOnWriteFailure(failure);
        }
    }

    /** Returns the state that {@link #capture} saved on this thread and forgets it. Returns null if there is none. */
    StateMachine.@Nullable Image captured() {
        StateMachine.Image image = CAPTURED.get();
        CAPTURED.remove();
        return image;
    }

    private StateMachine.Image image() throws IOException {
        long lastCommand = position;
        long lastEntry = raftIndex;
        ByteArrayOutputStream answers = new ByteArrayOutputStream();
        dedup.write(new DataOutputStream(answers));
        List<Long> gone = List.copyOf(retiring);
        StateMachine.Image state = stateMachine.image();
        return out -> {
            stateMachine.beforeSnapshot();
            out.writeLong(lastCommand);
            out.writeLong(lastEntry);
            out.write(answers.toByteArray());
            out.writeInt(gone.size());
            for (long node : gone) {
                out.writeLong(node);
            }
            state.write(out);
        };
    }

    /** Stops the process, so that an incomplete snapshot cannot replace the log. */
    IllegalStateException haltOnWriteFailure(Exception failure) {
        LOG.error(
                "Cannot write a snapshot of the replicated state; this node stops before it damages its log", failure);
        halt.halt("cannot write a snapshot");
        return new IllegalStateException(failure);
    }

    /**
     * Restores the state from a snapshot. {@code rest} is the stream of the snapshot's bytes that follow the header.
     */
    void restore(byte[] header, InputStream rest) {
        try {
            SnapshotBody body = SnapshotBody.of(header, rest);
            DataInputStream in = new DataInputStream(new BufferedInputStream(body, 1 << 16));
            long restored = in.readLong();
            raftIndex = in.readLong();
            dedup.read(in);
            retiring.clear();
            for (int left = in.readInt(); left > 0; left--) {
                retiring.add(in.readLong());
            }
            stateMachine.restore(restored, in);
            if (in.read() >= 0) {
                throw new IOException("unexpected data after the end of the state");
            }
            retired = Set.copyOf(retiring);
            position = restored;
            stateMachine.batchApplied();
        } catch (IOException | RuntimeException failure) {
            LOG.error(
                    "Cannot read a snapshot of the replicated state; this node stops: {}",
                    failure.getMessage(),
                    failure);
            halt.halt("cannot read a snapshot");
            throw new IllegalStateException(failure);
        }
        applied.advance(raftIndex);
        changed.run();
    }
}
