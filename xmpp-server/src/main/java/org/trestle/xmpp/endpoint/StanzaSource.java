package org.trestle.xmpp.endpoint;

import org.trestle.cluster.budget.Priority;

/**
 * A sender of stanzas that can be paused: a stream of this node, or a sender on another node. Each congested recipient
 * (a holder) can request one pause, and reading resumes when the last holder has withdrawn its request. Thread-safe.
 */
public interface StanzaSource {

    /** Returns how far the sender is trusted. */
    Priority priority();

    /**
     * Pauses reading from this sender because {@code holder} is congested. Repeated calls with the same holder have no
     * further effect.
     */
    void pauseReading(Object holder);

    /** Withdraws the pause request of {@code holder}, which has recovered or closed. */
    void resumeReading(Object holder);

    /**
     * Records that this source's stanza, and all earlier ones, were written to a component's socket or deliberately
     * dropped. The router later sends a receipt to the sender's node.
     */
    default void written() {}
}
