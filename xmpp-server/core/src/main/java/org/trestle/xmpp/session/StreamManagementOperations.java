package org.trestle.xmpp.session;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.stream.StreamManagementCallbacks;

/**
 * The stream management (XEP-0198) operations that a client session calls. Every session has an instance, whether or
 * not its client has enabled the protocol. The {@code sm} package implements it. It is called on the session's event
 * loop.
 */
public interface StreamManagementOperations extends StreamManagementCallbacks {
    HandledStanzaCounter inbound();

    SessionReplication replication();

    /**
     * Gives the stanza that is being received its sequence number, and adds it to the journal.
     *
     * @param stanza null if the stream has answered the stanza by itself
     */
    void identify(@Nullable Stanza stanza);

    /** Returns whether the session is detached only until its client's resumption is answered. */
    boolean isResuming();

    /** Returns whether the session can outlive its connection. Thread-safe. */
    boolean isResumable();

    /**
     * Returns whether the session has lost its connection and is being kept for an extended time, because a
     * {@link SessionPushWakeupHook} such as a push notification can wake its client. Thread-safe.
     */
    boolean isSleeping();

    /**
     * Sends a stanza and keeps it until the client acknowledges it. Returns false if stream management is disabled and the stream
     * has closed.
     *
     * @param copy whether other recipients also get this stanza
     */
    boolean write(Stanza stanza, @Nullable StanzaSource source, boolean copy, StanzaOrigin origin);

    /** Returns the number of stanzas that were sent since stream management was enabled. */
    int sent();

    /** Returns whether the client has acknowledged at least {@code count} stanzas. */
    boolean hasAcknowledged(int count);

    /** Returns whether the unacknowledged stanzas have reached the limit on their number or their total size. */
    boolean isQueueFull();

    /** Requests an acknowledgement from the client. */
    void requestAck();

    /** Requests an acknowledgement, unless a request is outstanding or stream management is disabled. */
    void requestAckOnce();

    /** Requests an acknowledgement as soon as all queued stanzas have been written, if stream management is enabled. */
    void requestAckWhenWritten();

    /** Performs the periodic work of stream management and replication. It is called about once a second. */
    void tick();

    /** Returns whether {@link #tick} and {@link #isOverdue} have nothing to do until the session is woken. */
    boolean isIdle();

    /**
     * Returns whether the client has been silent for too long after an acknowledgement request. If no request is outstanding and
     * stanzas are unacknowledged, this sends one. It is called about once a second.
     */
    boolean isOverdue();

    /** Called when the session has lost its connection. Returns how long it stays resumable. */
    Duration onDetached();

    /** Records the final handled count of an ended session, for a client that tries to resume it too late. */
    void recordFinalCount();

    /**
     * Empties the queue of a closed session. Its unacknowledged stanzas are rerouted as if they had been sent to an unavailable
     * resource (XEP-0198 5), unless the session has moved.
     */
    void releaseQueue();
    /** Returns the estimated memory in bytes, without that of the unacknowledged queue. */
    long footprint();
}
