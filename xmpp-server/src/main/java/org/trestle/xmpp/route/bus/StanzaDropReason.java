package org.trestle.xmpp.route.bus;

/** Why a stanza was dropped without an error. Counted as {@code xmpp.route.dropped} with the tag {@code why}. */
public enum StanzaDropReason {
    /** An error stanza without a recipient, which must not be answered (RFC 6121 8.5). */
    ERROR_TO_NOBODY,
    /** An IQ result whose requester has gone. */
    RESULT_TO_NOBODY,
    /** Presence without an available recipient (RFC 6121 8.5.2.2.2, 8.5.3.2.2). */
    PRESENCE_TO_NOBODY,
    /** A feature blocked the stanza without notifying its sender (XEP-0191). */
    SCREENED,
    /** A headline for an account without an available resource (RFC 6121 8.5.2.2.1). */
    HEADLINE_TO_NOBODY,
    /** One of several copies, whose recipient has just gone. */
    COPY,
    /** An unacknowledged message of an ended session, which other resources of the account have received. */
    ELSEWHERE,
    /** Presence or an IQ response for a recipient that is not reading, whose stream is closed instead. */
    TO_SLOW,
    /** Unavailable presence that arrived after the server had already sent one on behalf of the ended session. */
    GOODBYE_TWICE,
    /** A forwarded stanza that arrived after a later one of the same sender. */
    OVERTAKEN,
    /** A duplicate, resent by a node that could not know whether the stanza had arrived. */
    TWICE,
    /** The stanza was forwarded too many times. */
    HOPS,
    /** A bus frame that could not be decoded, kept or accepted. */
    FRAME,
    /** An error stanza could not be delivered to the sender. */
    ERROR_UNREACHABLE
}
