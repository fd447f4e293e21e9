package org.trestle.cluster.log;

import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * A deterministic state machine: the same commands in the same order produce the same state and results on every node.
 * It is called by one thread at a time and must not use clocks, randomness or the environment.
 */
public interface StateMachine {

    /** A point-in-time view of the state. It can be written on any thread while further commands are applied. */
    @FunctionalInterface
    interface Image {
        void write(DataOutput out) throws IOException;
    }

    /**
     * Applies the command at {@code index} and returns the result for its submitter. Bad input is rejected in that result.
     *
     * @throws LaterReleaseException if only a later release can apply the command, which stops this node
     */
    byte[] apply(long index, byte[] command);

    /**
     * Returns whether no client is connected to any node. Members then send fewer heartbeats, so a silent failure is
     * detected slightly later. Thread-safe.
     */
    default boolean isIdle() {
        return false;
    }

    /** Called after a whole batch of commands or a snapshot has been applied. */
    default void batchApplied() {}

    /**
     * Returns whether a snapshot may replace the log now. The result is false while {@link #beforeSnapshot} would fail.
     * Thread-safe.
     */
    default boolean allowsSnapshot() {
        return true;
    }

    /**
     * Flushes to disk the data that applied commands have written outside the state machine. It is called after the
     * state has been captured for a snapshot and before that snapshot replaces the log. It may be called on any thread
     * and may block.
     */
    default void beforeSnapshot() throws IOException {}

    /** Writes the whole state. */
    void snapshot(DataOutput out) throws IOException;

    /**
     * Captures the current state. No commands are applied meanwhile, so a large state machine should return a view
     * instead of a copy.
     */
    default Image image() throws IOException {
        ByteArrayOutputStream copy = new ByteArrayOutputStream();
        snapshot(new DataOutputStream(copy));
        return out -> out.write(copy.toByteArray());
    }

    /**
     * Replaces the state with a snapshot taken after {@code index}. It must read to the end before changing anything,
     * because the checksum is verified only with the last byte.
     */
    void restore(long index, DataInput in) throws IOException;
}
