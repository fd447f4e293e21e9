package org.trestle.xmpp.endpoint.duplicate;

/**
 * Identifies a stanza across a failover, so that the node which continues a session does not deliver it twice. A routed
 * stanza has its sender's sequence number, a room stanza has a {@link LogPosition}, and the server's own stanzas have neither.
 */
public interface StanzaOrigin {
    /** Returns the origin of a stanza that has neither a sequence number nor a log position. */
    static StanzaOrigin none() {
        return LogPosition.NONE;
    }

    /**
     * Returns the ID of the sender's series of sequence numbers, or an empty string if the stanza has no sequence
     * number.
     */
    String sequenceId();

    /** Returns the sender's sequence number, or 0 if the stanza has none. */
    int sequenceNumber();

    /** Returns the position of the stanza in the replicated log, or {@link LogPosition#NONE}. */
    LogPosition logPosition();
}
