package org.trestle.xmpp.endpoint;

import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/** The interface through which the router and the rooms reach other servers. The federation package implements it. Thread-safe. */
public interface FederationGateway {
    /** The implementation that is used without federation. It sends nothing to other servers. */
    FederationGateway NONE = new FederationGateway() {
        @Override
        public StanzaError send(Stanza stanza, @Nullable StanzaSource source, StanzaOrigin origin) {
            return notReachable(stanza);
        }

        @Override
        public void sendFromLog(Stanza stanza, long logIndex) {}

        @Override
        public boolean checkReachable(String local, String remote) {
            return true;
        }

        @Override
        public boolean admitsOccupant(int ofDomain, int total) {
            return false;
        }

        @Override
        public void receive(NodeId from, ByteBuf frame, boolean senderLost) {}

        @Override
        public void returned(ByteBuf frame, Duration age, Predicate<Stanza> isFenced) {}
    };

    /** The prefix of the session ID of a user of another server. No other session ID contains a colon. */
    String SESSION_PREFIX = "remote:";

    /** The ID of an available presence that a link records without sending it, because the other server already has one. */
    String PRESENCE_RECORD_ID = "urn:trestle:presence-record";

    static boolean isPresenceRecord(Stanza stanza) {
        return stanza instanceof Presence && PRESENCE_RECORD_ID.equals(stanza.id());
    }

    /** Returns whether a session ID, such as that of a room occupant, belongs to a user of another server. */
    static boolean isRemoteSession(String session) {
        return session.startsWith(SESSION_PREFIX);
    }

    /** Returns the error for a stanza to a domain with which this server does not federate. */
    static StanzaError notReachable(Stanza stanza) {
        return StanzaError.of(
                StanzaError.Condition.REMOTE_SERVER_NOT_FOUND,
                "this server does not reach "
                        + Objects.requireNonNull(stanza.to()).domain());
    }

    /** Returns whether a domain belongs to another server, as opposed to an account, a component or a service of this one. */
    default boolean isRemote(String domain) {
        return false;
    }

    /** Returns whether the federation rules allow stanzas between this local domain and this remote domain. */
    default boolean allows(String local, String remote) {
        return true;
    }

    /** Returns what this node's links had queued for each remote domain about a second ago. */
    default Map<String, Backlog> backlogs() {
        return Map.of();
    }

    /** Queues a stanza for another server. Returns the error to bounce it with, or null if it was accepted. */
    @Nullable
    StanzaError send(Stanza stanza, @Nullable StanzaSource source, StanzaOrigin origin);

    /** Runs a task on the event loop that forwards stanzas, after those that the caller has passed to {@link #send}. */
    default void afterSent(Runnable task) {
        task.run();
    }

    /**
     * Queues a stanza from the replicated log for another server. Every node calls this method for the same log entry,
     * but only one node sends the stanza. Must be called on the thread that applies the log.
     */
    void sendFromLog(Stanza stanza, long logIndex);

    /**
     * Returns false if this node knows that the remote server is unreachable, or if federation with it is not allowed.
     * Each call also keeps the server-to-server connection open for a while, so that an outage is detected even when no
     * stanzas are sent.
     */
    boolean checkReachable(String local, String remote);

    /**
     * Returns whether the federation limits allow one more user of another server to join a room.
     *
     * @param ofDomain the number of occupants from that user's domain, in all rooms
     * @param total the number of occupants from all remote domains, in all rooms
     */
    boolean admitsOccupant(int ofDomain, int total);

    /**
     * Handles a frame of federation traffic from another node of this cluster. The buffer is valid only during the
     * call.
     *
     * @param senderLost whether the cluster has declared the sending node lost
     */
    void receive(NodeId from, ByteBuf frame, boolean senderLost);

    /**
     * Handles a federation frame that this node sent to another node and that the cluster's message bus has returned,
     * because it may not have been delivered. The frame must not be retained.
     *
     * @param isFenced tests whether a stanza must be discarded because its sender has been replaced
     */
    void returned(ByteBuf frame, Duration age, Predicate<Stanza> isFenced);
}
