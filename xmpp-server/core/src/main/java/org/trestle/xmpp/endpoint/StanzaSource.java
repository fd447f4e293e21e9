package org.trestle.xmpp.endpoint;

import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;

/**
 * A sender of stanzas that can be paused: a stream of this node, or a sender on another node. Any congested recipient
 * can request a pause. Reading resumes when all recipients have withdrawn their requests. Thread-safe.
 */
public interface StanzaSource {

    /** Returns how far the sender is trusted. */
    Priority priority();

    /**
     * Pauses reading from this sender until the congested recipient {@code holder} withdraws its request. Repeated
     * calls by the same recipient have no further effect.
     */
    void pauseReading(Object holder);

    /** Withdraws the pause request of the recipient {@code holder}, which is no longer congested or has closed. */
    void resumeReading(Object holder);

    /** Returns the principal of the sender, or null if only its address is known. */
    default @Nullable Principal principal() {
        return null;
    }

    /**
     * Returns whether the sender's session has ended, and its login or account has been revoked. Its waiting stanzas are then
     * discarded. Must be called on that session's event loop, if it has one.
     */
    default boolean isRevoked() {
        return false;
    }
}
