package org.trestle.xmpp.stream;

import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The session's side of stream management (XEP-0198). Counts are unsigned 32-bit numbers that wrap around. Called on
 * the stream's event loop.
 */
public interface StreamManagementCallbacks {

    /**
     * The parameters of {@code <enabled/>}.
     *
     * @param id the resumption ID, or null if the stream cannot be resumed
     * @param seconds how long the stream can be resumed after its connection is lost
     */
    record Enabled(@Nullable String id, int seconds) {}

    /**
     * Enables stream management and starts counting stanzas. Called before {@code <enabled/>} is sent.
     *
     * @param resume whether the client requests resumption
     * @param seconds the client's preferred maximum resumption time, or 0 if it states none
     * @return null if stream management is already enabled
     */
    @Nullable
    Enabled enable(boolean resume, int seconds);

    /** Whether stream management is enabled. */
    boolean isEnabled();

    /**
     * Called when the stream is about to close gracefully. Sends any stanzas that are still waiting to be replicated to
     * the standby node.
     */
    default void ending() {}

    /**
     * Returns whether so much output is unacknowledged that a backlog of input should wait, because its answers would fill the queue
     * that a resumption needs.
     */
    default boolean needsAcknowledgement() {
        return false;
    }

    /** Returns the number of the client's stanzas that the server has handled since {@link #enable}. */
    int handled();

    /** Returns the count for the last acknowledgement of a stream that the server ends. */
    default int finalCount() {
        return handled();
    }

    /**
     * Passes the current handled count to {@code task} on the event loop, once those stanzas would survive a failure of
     * this node.
     */
    default void whenDurable(IntConsumer task) {
        task.accept(handled());
    }

    /**
     * Records that the client has handled this many stanzas since {@link #enable}.
     *
     * @return the error with which to close the stream, or null
     */
    @Nullable
    StreamError acknowledged(int count);
}
