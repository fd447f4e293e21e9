package org.trestle.edge.protocol;

import java.net.InetSocketAddress;
import java.util.Map;

/**
 * A message on the control connection between a node and an edge. The comment of each message type states which side
 * sends it.
 */
public sealed interface ControlMessage {
    /**
     * The version of the protocol between nodes and edges. It is incremented only for changes that an older peer cannot
     * safely ignore.
     */
    int VERSION = 1;

    /**
     * Sent by a node instead of {@link Hello} to enroll the edge. It asks the edge to trust the certificate of this
     * connection from now on, and proves its right to do so with the enrollment token's secret.
     */
    record Enroll(int version, String secret) implements ControlMessage {
        @Override
        public String toString() {
            return "Enroll[" + version + "]";
        }
    }

    /**
     * Sent by a node as its first message to the edge.
     *
     * @param id the node's ID in its cluster
     * @param instance an ID that stays the same when the node reconnects and changes when it restarts, so that the edge
     *     can tell the two apart
     * @param name the node's display name
     * @param site the node's site label; empty if it has none
     */
    record Hello(int version, String id, String instance, String name, String site) implements ControlMessage {}

    /** From the edge: accepts {@link Hello} or {@link Enroll}. */
    record Welcome(AdvertisedEdgeConfig profile) implements ControlMessage {}

    /** From the edge: rejects {@link Hello} or {@link Enroll}. The edge then closes the link. */
    record Refused(String reason) implements ControlMessage {}

    /**
     * From the node, at least once per second.
     *
     * @param stamp a value that the edge returns in {@link HeartbeatReply}
     * @param accepting whether the node accepts new clients
     */
    record Heartbeat(long stamp, boolean accepting) implements ControlMessage {}

    /**
     * The edge's reply to a node's {@link Heartbeat}.
     *
     * @param clockMillis the edge's wall clock
     * @param relaying whether the edge's TURN relay is running
     * @param foreign whether the edge ignores this node, because it serves a cluster of which the node is not a member
     */
    record HeartbeatReply(long stamp, long clockMillis, boolean relaying, boolean foreign) implements ControlMessage {}

    /**
     * Sent by the edge, at most once per {@link Heartbeat}, to ask about the logins that its relay's clients refer to.
     *
     * @param revoked maps each encrypted login to whether the edge currently treats it as revoked
     */
    record CheckLogins(Map<String, Boolean> revoked) implements ControlMessage {
        public static final int MAX_LOGINS = 1000;

        /** The maximum length of an encrypted login. It leaves room for the rest of a STUN username. */
        public static final int MAX_LOGIN_CHARS = 400;
    }

    /** A node's reply to {@link CheckLogins}, with only the entries that were wrong. It is omitted if there are none. */
    record CorrectLogins(Map<String, Boolean> revoked) implements ControlMessage {}

    /** Sent by a node to give the edge its settings, after {@link Welcome} and again whenever the settings change. */
    record Configure(EdgePolicy policy) implements ControlMessage {}

    /**
     * Sent by the edge when a client is waiting. It asks the node to open a new connection to the edge, which will
     * carry that client's bytes.
     *
     * @param server the public address to which the client connected
     */
    record Open(TunnelTicket ticket, PublicPort port, InetSocketAddress client, InetSocketAddress server)
            implements ControlMessage {}

    /**
     * Sent by a node to decline an {@link Open} request for a data connection. The edge then offers the client to the
     * next node.
     */
    record Decline(TunnelTicket ticket) implements ControlMessage {}

    /** From the node: asks the edge to connect to another XMPP server. The edge replies with {@link Connected}. */
    record Connect(TunnelTicket ticket, InetSocketAddress server) implements ControlMessage {}

    /**
     * The edge's reply to a node's request to connect to a remote XMPP server ({@link Connect}). On success, the node
     * opens a data connection to the edge and sends the ticket on it. The edge then joins that connection to the remote
     * server's.
     *
     * @param failure why the edge could not connect; empty on success
     */
    record Connected(TunnelTicket ticket, String failure) implements ControlMessage {}

    /** Sent by a node to request the edge's status. The edge answers each request with a {@link Status}, in order. */
    record StatusRequest(boolean withLog) implements ControlMessage {}

    /** The edge's reply to a {@link StatusRequest}. */
    record Status(EdgeStatusReport report) implements ControlMessage {}

    /**
     * Sent by a node when the edge has been removed from the cluster. The edge must discard its TURN keys, disconnect
     * its clients and end its allocations.
     */
    record Revoke() implements ControlMessage {}
}
