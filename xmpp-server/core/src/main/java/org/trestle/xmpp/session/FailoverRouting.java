package org.trestle.xmpp.session;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.duplicate.Arrival;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/** The routing operations for sessions that end, fail over or move between nodes. The route package implements it. */
public interface FailoverRouting {
    /**
     * Holds a stanza until this node is serving again, and then routes it to the given session. The session may already
     * have received the stanza, and recognizes a duplicate by {@code sender} and {@code number}.
     */
    void routeWhenServing(String session, Stanza stanza, String sender, int number);

    /**
     * Routes the stanzas that were buffered for a migrating session. Called when the session has been registered on
     * this node, and when its migration or replacement has failed.
     */
    void releaseBuffered(Binding session);

    /** Sets the task that moves a waiting session to this node, because a sender's later stanzas depend on it. It must not block. */
    void setAdopter(Consumer<Binding> task);

    /** Returns whether a stanza of this sender waits in a queue that only this node has. Runs on the sender's event loop. */
    boolean hasWaitingStanzas(ClientSession sender);

    /** Returns the sessions for whose failover this node buffers stanzas. Thread-safe. */
    List<Binding> bufferedRecipients();

    /**
     * Returns the sequence number of the session's last room message in the log, or 0 if none is known. Runs on the
     * thread that applies the log.
     */
    int lastCommitted(String session);

    /** Returns the senders whose available presence the session has received. */
    Set<PresenceSender> presenceSenders(ClientSession session);

    /** Returns the sender that a session tracks for a routed presence, or null if it tracks none. Thread-safe. */
    @Nullable
    PresenceSender trackedSenderOf(Presence presence, String sequenceId);

    /**
     * Restores the record of which senders' available presence a migrated session has received. The session gets
     * unavailable presence for those senders that have gone offline in the meantime.
     */
    void restorePresenceSenders(ClientSession session, Set<PresenceSender> known);

    /**
     * Continues to watch the unanswered requests of a session whose attributes have been restored.
     *
     * @param queued its unacknowledged stanzas, which include the answers that have arrived before its state
     */
    void restoreOpenRequests(ClientSession session, List<Stanza> queued);

    /**
     * Reroutes a stanza that an ended session did not acknowledge, as if the session had ended before the stanza was
     * sent.
     *
     * @param copy whether other recipients also got the stanza
     * @param at when it was sent to the session
     * @param position the directory's log index at that time; sessions bound later cannot have received it
     * @param session the ID of the ended session
     * @param origin lets the next recipient recognize another copy of the stanza
     */
    void rerouteUnacknowledged(
            Stanza stanza, boolean copy, Instant at, long position, String session, StanzaOrigin origin);

    /** Reroutes a stanza whose sequence number is not known. */
    default void rerouteUnacknowledged(Stanza stanza, boolean copy, Instant at, long position, String session) {
        rerouteUnacknowledged(stanza, copy, at, position, session, StanzaOrigin.none());
    }

    /** Returns a stanza that the session of a deleted account did not acknowledge. The name may belong to somebody else by now. */
    void returnUnacknowledged(Stanza stanza, boolean copy);

    /**
     * Decides about a stanza that was buffered until its session had been restored. Returns what the client gets, or null
     * if the stanza was dropped or returned to its sender.
     */
    @Nullable
    Stanza admit(ClientSession session, Arrival arrival, Stanza stanza, boolean copy, StanzaOrigin origin);
}
