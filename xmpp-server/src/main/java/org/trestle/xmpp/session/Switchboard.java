package org.trestle.xmpp.session;

import java.time.Instant;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Stanza;

/** Takes the stanzas of endpoints, with both addresses set, and brings them where they belong. Implemented by route. */
public interface Switchboard {

    /**
     * Routes a stanza.
     *
     * @param stanza has {@code to} and {@code from}; that the sender may use this {@code from} is checked already
     * @param source who is asked to stop sending when the receiver is slow; null for stanzas made by this server
     */
    void route(Stanza stanza, @Nullable Source source);

    /**
     * Keeps a message with which this node can do nothing before it serves again, and then routes it; false when it cannot. Any
     * thread.
     */
    default boolean later(Message message) {
        return false;
    }

    /** The same for what a session may have had: it knows that by the {@code number} that its {@code sender} has given it. */
    default void later(String session, Stanza stanza, String sender, int number) {}

    /** Tells others now what this event loop has given to components; see {@link Source#written}. */
    default void tellWritten() {}

    /** The connection of a component is gone, and this was not given to its socket: it goes to the next one. */
    default void unwritten(Stanza stanza, Source source, String connection) {}

    /** A component has lost a connection, and not ended it: what is for it waits a while for the next one. Any thread. */
    default void away(String domain) {}

    /** All nodes know that a connection of a component is over, and nothing more is given to its socket. On the loop that it had. */
    default void over(String connection) {}

    /** A session that has moved is on this node now. */
    default void arrived(Binding here) {}

    /** Whose presence the session has. */
    default Set<SessionCopy.Present> presentTo(ClientSession session) {
        return Set.of();
    }

    /** A session that comes from another node has the presence of these; some may have gone meanwhile. */
    default void present(ClientSession session, Set<SessionCopy.Present> known) {}

    /**
     * A session that has ended may not have got this: it goes to whom it would go if the session had ended before.
     *
     * @param copy whether others got it too
     * @param at when it was sent to the session
     * @param position how far this node knew the directory then: who came later was sent nothing of it
     * @param session the identity of the session
     */
    default void undelivered(Stanza stanza, boolean copy, Instant at, long position, String session) {
        route(stanza, null);
    }
}
