package org.trestle.xmpp.session;

import java.time.Instant;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Stanza;

/** The interface through which endpoints route stanzas. The route package implements it. */
public interface StanzaRouter {

    /**
     * Routes a stanza.
     *
     * @param stanza a stanza with {@code to} and {@code from}; the caller has verified that the sender may use this
     *     {@code from}
     * @param source the sender to pause if the recipient is slow; null for the server's own stanzas
     */
    void route(Stanza stanza, @Nullable StanzaSource source);

    /**
     * Keeps a message until this node is serving again, and then routes it. Returns false if it cannot be kept.
     * Thread-safe.
     */
    default boolean routeWhenServing(Message message) {
        return false;
    }

    /**
     * Keeps a stanza for one session until this node is serving again. The session may already have received it, and
     * detects that by {@code sender} and {@code number}.
     */
    default void routeWhenServing(String session, Stanza stanza, String sender, int number) {}

    /**
     * Sends other nodes the receipts for stanzas that this event loop has written to components; see
     * {@link StanzaSource#written}.
     */
    default void sendReceipts() {}

    /**
     * Reroutes a stanza to a component's next connection, because it was not written before {@code connection} closed.
     */
    default void rerouteUnwritten(Stanza stanza, StanzaSource source, String connection) {}

    /**
     * Reports that a component lost a connection unexpectedly. Stanzas for it are buffered for a while, until it
     * reconnects. Thread-safe.
     */
    default void componentDisconnected(String domain) {}

    /**
     * Reports that every node has seen a component connection leave the directory, and that nothing more is written to
     * its socket. Runs on the connection's event loop.
     */
    default void componentConnectionClosed(String connection) {}

    /** Reports that a migrating session is now registered on this node. */
    default void sessionArrived(Binding here) {}

    /** Returns the senders whose available presence the session has received. */
    default Set<SessionReplica.PresenceSender> presenceSenders(ClientSession session) {
        return Set.of();
    }

    /**
     * Restores the presence tracking of a migrated session. Some of the senders may have gone offline in the meantime.
     */
    default void restorePresenceSenders(ClientSession session, Set<SessionReplica.PresenceSender> known) {}

    /**
     * Reroutes a stanza that an ended session did not acknowledge, as if the session had ended before the stanza was
     * sent.
     *
     * @param copy whether other recipients also got the stanza
     * @param at when it was sent to the session
     * @param position the directory's log index at that time; sessions bound later cannot have received it
     * @param session the ID of the ended session
     */
    default void rerouteUnacknowledged(Stanza stanza, boolean copy, Instant at, long position, String session) {
        route(stanza, null);
    }
}
