package org.trestle.xmpp.session;

import java.util.concurrent.CompletionStage;

/**
 * Numbers the stanzas that a client sends, and decides when they count as handled (XEP-0198 4). It is called on the session's event
 * loop.
 */
public interface HandledStanzaCounter {
    /** Counts the stanza that has just been handled. */
    void increment();

    /** Like {@link #increment}, for a stanza that reaches no other event loop unless {@link #usedOtherLoops} says so. */
    void incrementOnOwnLoop();

    /** Records that a stanza which does not count as handled yet may have been passed to another event loop. */
    void usedOtherLoops();

    /** Returns whether the session's previous node may have handled the stanza that is being received. */
    boolean mayBeResent();

    /** Returns the sequence number of the stanza being handled. It is never 0, which stands for no number. */
    int sequenceNumber();

    /** Defers the acknowledgement of the stanza being handled until {@code written} has succeeded or failed. */
    void deferAckUntil(CompletionStage<?> written);

    /**
     * Returns whether the session has migrated here, so that its client may resend stanzas that the previous node has
     * already handled.
     */
    boolean hasMigrated();

    /**
     * Returns whether the client's room message with this sequence number was committed to the Raft log before the
     * session moved to this node.
     */
    boolean wasCommitted(int sequenceNumber);
}
