package org.trestle.xmpp.route.bus;

import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaSource;

/** A sender on another node, which is paused and resumed with flow control frames. */
public final class OtherNodeStanzaSource implements StanzaSource {
    private final RoutingFrameSender link;
    private final NodeId node;
    private final Jid address;
    private final String session;
    private final Priority priority;

    /** @param session the sender's session ID, or empty if it has none or it is unknown */
    public OtherNodeStanzaSource(RoutingFrameSender link, NodeId node, Jid address, String session, Priority priority) {
        this.priority = priority;
        this.link = link;
        this.node = node;
        this.address = address;
        this.session = session;
    }

    @Override
    public Priority priority() {
        return priority;
    }

    public NodeId node() {
        return node;
    }

    String session() {
        return session;
    }

    @Override
    public void pauseReading(Object holder) {
        link.flow(node, new Frame.FlowControl(false, address, name(holder)));
    }

    @Override
    public void resumeReading(Object holder) {
        link.flow(node, new Frame.FlowControl(true, address, name(holder)));
    }

    private static String name(Object holder) {
        return holder instanceof Endpoint endpoint ? endpoint.id() : holder.toString();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof OtherNodeStanzaSource that && node.equals(that.node) && address.equals(that.address);
    }

    @Override
    public int hashCode() {
        return address.hashCode();
    }
}
