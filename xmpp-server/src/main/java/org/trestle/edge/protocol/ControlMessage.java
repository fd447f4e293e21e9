package org.trestle.edge.protocol;

import java.net.InetSocketAddress;

/** A message on a control link. Each constant states its direction. */
public sealed interface ControlMessage {
    /** The version of the protocol. It changes only if a peer can no longer ignore an addition. */
    int VERSION = 1;

    /** From the node, instead of {@link Hello}: asks the edge to pin the certificate of this connection. */
    record Enroll(int version, String secret) implements ControlMessage {
        @Override
        public String toString() {
            return "Enroll[" + version + "]";
        }
    }

    /**
     * From the node, as its first message.
     *
     * @param id the node's ID in its cluster
     * @param instance identifies this run of the node's link, so that the edge can tell a redial from a restart
     * @param name the node's display name
     */
    record Hello(int version, String id, String instance, String name) implements ControlMessage {}

    /** From the edge: accepts {@link Hello} or {@link Enroll}. */
    record Welcome(EdgeProfile profile) implements ControlMessage {}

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
     * From the edge.
     *
     * @param clockMillis the edge's wall clock
     * @param relaying whether the edge's TURN relay is running
     * @param foreign whether the edge ignores this node, because it serves a cluster of which the node is not a member
     */
    record HeartbeatReply(long stamp, long clockMillis, boolean relaying, boolean foreign) implements ControlMessage {}

    /** From the node, after {@link Welcome} and after each change. */
    record Configure(EdgePolicy policy) implements ControlMessage {}

    /**
     * From the edge: asks the node to dial a data connection for a client.
     *
     * @param server the public address to which the client connected
     */
    record Open(TunnelTicket ticket, PublicPort port, InetSocketAddress client, InetSocketAddress server)
            implements ControlMessage {}

    /** From the node: it will not dial, so the edge tries the next node. */
    record Decline(TunnelTicket ticket) implements ControlMessage {}

    /** From the node: asks the edge to connect to another XMPP server. The edge replies with {@link Connected}. */
    record Connect(TunnelTicket ticket, InetSocketAddress server) implements ControlMessage {}

    /**
     * From the edge: the result of {@link Connect}. After a success, the node dials a data connection with the ticket.
     *
     * @param failure why the edge has not connected; empty if it has
     */
    record Connected(TunnelTicket ticket, String failure) implements ControlMessage {}

    /** From the node. The edge replies with {@link Status}, in the order of the requests. */
    record StatusRequest(boolean withLog) implements ControlMessage {}

    /** From the edge. */
    record Status(EdgeReport report) implements ControlMessage {}

    /** From the node: the edge was removed, and must discard its keys, clients and allocations. */
    record Revoke() implements ControlMessage {}
}
