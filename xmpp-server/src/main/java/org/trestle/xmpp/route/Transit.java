package org.trestle.xmpp.route;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Source;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;

/**
 * A stanza on its way through this node.
 *
 * @param source who is stopped when the receiver is slow; null for stanzas of this server
 * @param hops how often it came here from elsewhere or missed its receiver
 * @param session of the sender; empty when it has none
 * @param number by which that session knows the stanza; 0 when it does not matter whether it comes twice
 */
record Transit(Stanza stanza, @Nullable Source source, int hops, String session, int number) {
    /** After this many a stanza is given up. */
    static final int MAX_HOPS = 3;

    Transit(Stanza stanza, @Nullable Source source, int hops) {
        this(stanza, source, hops, Sender.session(source), 0);
    }

    /** One that its sender has just sent. */
    static Transit of(Stanza stanza, @Nullable Source source) {
        if (stanza instanceof Presence || !(source instanceof Endpoint endpoint) || endpoint.number() == 0) {
            return new Transit(stanza, source, 0);
        }
        return new Transit(stanza, source, 0, endpoint.sequence(), endpoint.number());
    }

    /** Returns the priority with which the stanza is queued. One without a source is the server's own, or was accepted earlier. */
    Priority priority() {
        return source == null ? Priority.RESERVED : source.priority();
    }

    /** The same on its next attempt. */
    Transit again() {
        return new Transit(stanza, source, hops + 1, session, number);
    }

    /** Another stanza that goes the same way. */
    Transit with(Stanza other) {
        return new Transit(other, source, hops, session, number);
    }

    /** As a session has sent it, also when it goes out from the account, such as a subscription: that one is told of a failure. */
    Stanza asSent() {
        return source instanceof ClientSession session ? stanza.withFrom(session.address()) : stanza;
    }
}
