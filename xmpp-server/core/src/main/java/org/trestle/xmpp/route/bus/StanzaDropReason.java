package org.trestle.xmpp.route.bus;

/** Why a stanza was dropped without an error. Counted as {@code xmpp.route.dropped} with the tag {@code why}. */
public enum StanzaDropReason {
    /**
     * An error stanza whose recipient is not available. An error must not be answered with another error (RFC 6121
     * 8.5).
     */
    ERROR_TO_NOBODY,
    /** An IQ result whose requester has gone. */
    RESULT_TO_NOBODY,
    /** Presence without an available recipient (RFC 6121 8.5.2.2.2, 8.5.3.2.2). */
    PRESENCE_TO_NOBODY,
    /** A feature blocked the stanza without notifying its sender (XEP-0191). */
    SCREENED,
    /** A headline for an account without an available resource (RFC 6121 8.5.2.2.1). */
    HEADLINE_TO_NOBODY,
    /**
     * One copy of a stanza that was sent to several sessions. It is dropped because the session for which it was meant
     * has just ended.
     */
    COPY,
    /**
     * A message that an ended session had not acknowledged. It is not rerouted, because another resource of the account
     * has already received it.
     */
    ELSEWHERE,
    /**
     * Presence or an IQ response that did not fit into the queue of a recipient that has stopped reading. The server
     * also closes that recipient's stream.
     */
    TO_SLOW,
    /** Unavailable presence that arrived after the server had already sent one on behalf of the ended session. */
    GOODBYE_TWICE,
    /** A forwarded stanza that arrived after a later one of the same sender. */
    OVERTAKEN,
    /** A duplicate, resent by a node that could not know whether the stanza had arrived. */
    TWICE,
    /** A stanza of an instance whose lease has passed to another. */
    FENCED,
    /** The stanza was forwarded too many times. */
    HOPS,
    /** A frame on the node bus that could not be decoded or buffered, or that came from a lost node. */
    FRAME,
    /** An error stanza could not be delivered to the sender. */
    ERROR_UNREACHABLE
}
