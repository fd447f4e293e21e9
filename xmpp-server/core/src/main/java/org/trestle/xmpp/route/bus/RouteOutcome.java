package org.trestle.xmpp.route.bus;

/** The outcome of routing a stanza or one copy of it. Counted as {@code xmpp.route} with the tag {@code outcome}. */
public enum RouteOutcome {
    /** Written to a stream of this node. */
    DELIVERED,
    /** Sent to the recipient's node. */
    FORWARDED,
    /** Forwarded again, because the recipient had moved to another node. */
    SENT_AFTER,
    /** Handled by a service of this server. */
    SERVED,
    /** The stanza was answered with an error. The metric {@code xmpp.route.bounced} counts these by error condition. */
    BOUNCED,
    /** Dropped without an error; {@code xmpp.route.dropped} counts the reasons. */
    DROPPED
}
