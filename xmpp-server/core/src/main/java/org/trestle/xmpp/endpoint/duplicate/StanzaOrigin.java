package org.trestle.xmpp.endpoint.duplicate;

import org.trestle.protocol.connector.SequenceId;

/**
 * Identifies a stanza across a failover, so that the node that takes over a session does not deliver the stanza twice.
 * A routed stanza is identified by its sender's sequence number, and a room stanza by its {@link LogPosition}. Stanzas
 * that the server itself generates have no identifier.
 */
public interface StanzaOrigin {
    /** Returns the origin of a stanza that has neither a sequence number nor a log position. */
    static StanzaOrigin none() {
        return LogPosition.NONE;
    }

    /**
     * Returns the sequence ID of the errors for a sender's stanzas. An error has the number of the stanza that it refuses, so
     * the sender's duplicate filter records which stanzas must not be routed again.
     */
    static String refusalOf(String sequenceId) {
        return new SequenceId(sequenceId).refusals().text();
    }

    static boolean isOfRefusal(String sequenceId) {
        return new SequenceId(sequenceId).isOfRefusals();
    }

    /**
     * Returns the ID that tells this sender's sequence numbers apart from those of other senders. Returns an empty
     * string if the stanza has no sequence number.
     */
    String sequenceId();

    /** Returns the sender's sequence number, or 0 if the stanza has none. */
    int sequenceNumber();

    /** Returns whether the sender may have sent the stanza before, so that an error must not deny its arrival. */
    default boolean mayBeResent() {
        return false;
    }

    /** Returns the position of the stanza in the replicated log, or {@link LogPosition#NONE}. */
    LogPosition logPosition();

    /**
     * Reports that a component has the stanza, or that it was deliberately dropped, so that the sender's node does not resend
     * it. The call also covers all earlier stanzas from that node's queue. Runs on the connection's event loop.
     */
    default void written() {}
}
