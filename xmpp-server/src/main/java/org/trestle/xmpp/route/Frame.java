package org.trestle.xmpp.route;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Stanza;

/** What nodes say to each other on the bus. */
sealed interface Frame {

    /**
     * A stanza on its way.
     *
     * @param hops how many nodes have sent it after its receiver
     * @param endpoint the session or connection it is for, null with {@link Recipient#ADDRESS}
     * @param session that of the sender, of presence and with a number; empty when it has none
     * @param number by which the sender's session knows the stanza, so that it is not taken twice; 0 when it has none
     * @param sender the priority of the original sender; null for the server's own stanzas and in frames of earlier releases
     */
    record Carried(
            Recipient recipient,
            int hops,
            @Nullable String endpoint,
            String session,
            int number,
            Stanza stanza,
            @Nullable Priority sender)
            implements Frame {
        Carried(Recipient recipient, int hops, @Nullable String endpoint, String session, int number, Stanza stanza) {
            this(recipient, hops, endpoint, session, number, stanza, null);
        }
    }

    /**
     * A stanza for one connection of a component, of which the sender wants to know whether it was given to the socket.
     *
     * @param way which of the sender's {@link ComponentWays}
     * @param number the how many-th there, from 1 on
     */
    record Tracked(long way, int number, Carried carried) implements Frame {}

    /** What was sent on these ways has been given to components up to these numbers. */
    record Written(Map<Long, Integer> ways) implements Frame {}

    /** A connection of a component is over: what was not {@link Written} before never will be. */
    record Over(String connection) implements Frame {}

    /** A component has lost a connection, and may come back. */
    record Away(String domain) implements Frame {}

    /** Stop ({@code on} false) or go on reading from {@code source}, for the sake of {@code holder}. */
    record Flow(boolean on, Jid source, String holder) implements Frame {}

    /** {@code to}, at a component of which the receiver has a connection, was told that {@code from} is available, or not. */
    record Seen(boolean available, Sender from, Jid to) implements Frame {}
}
