package org.trestle.xmpp.route.bus;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.EventExecutor;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.policy.LocalDomains;

/**
 * Sends routing frames to other nodes. All frames of one stream are sent from its event loop, which preserves their
 * order.
 */
public final class RoutingFrameSender {

    /** The token with which a sender is paused while the connection to another node is congested. */
    private record Congestion(NodeId node) {}

    /**
     * The maximum size of an IQ from an anonymous sender that gets the higher priority of a registered account. This
     * keeps call signaling working while the connection between two nodes is congested.
     */
    private static final int SMALL_STANZA_BYTES = 8 * 1024;

    private final NodeBus bus;
    private final LocalDomains domains;
    private final RouteMeters meters;

    public RoutingFrameSender(NodeBus bus, LocalDomains domains, RouteMeters meters) {
        this.bus = bus;
        this.domains = domains;
        this.meters = meters;
    }

    /**
     * Sends a stanza to a node, and returns false if the node is unreachable. While the link is briefly down, a stanza
     * for a session is buffered. A stanza for a component fails instead, so that the caller can try another connection
     * of the component immediately.
     */
    public boolean send(NodeId node, RecipientSelectionMode recipient, @Nullable String endpoint, Envelope envelope) {
        if (!admits(node, envelope)) {
            return false;
        }
        Stanza stanza = envelope.stanza();
        ByteBuf frame = FrameCodec.encode(ByteBufAllocator.DEFAULT, routed(recipient, endpoint, envelope));
        Jid to = stanza.to();
        boolean isForSession = to != null && domains.test(to.domain());
        return sent(node, envelope, isForSession ? bus.sendOrQueue(node, frame) : bus.send(node, frame));
    }

    /** Sends a session's broadcast presence to a node, and returns false if the link has no room for it. */
    public boolean send(NodeId node, Frame.Broadcast broadcast, StanzaSource sender) {
        Envelope envelope = new Envelope(broadcast.presence(), sender, 0);
        return admits(node, envelope)
                && sent(node, envelope, bus.sendOrQueue(node, FrameCodec.encode(ByteBufAllocator.DEFAULT, broadcast)));
    }

    /** The request may be lost without harm, because it is repeated until the answer arrives. */
    public void send(NodeId node, Frame.BroadcastRequest request) {
        bus.send(node, FrameCodec.encode(ByteBufAllocator.DEFAULT, request));
    }

    /** Returns whether the link to a node has room for the stanza at the priority of its sender. */
    public boolean admits(NodeId node, Envelope envelope) {
        int size = envelope.stanza().footprint();
        Priority sender = envelope.priority();
        boolean signaling =
                sender == Priority.ANONYMOUS && size <= SMALL_STANZA_BYTES && envelope.stanza() instanceof Iq;
        return bus.admits(node, size, signaling ? Priority.ACCOUNT : sender);
    }

    private static Frame.RoutedStanza routed(
            RecipientSelectionMode recipient, @Nullable String endpoint, Envelope envelope) {
        String session =
                envelope.stanza() instanceof Presence || envelope.sequenceNumber() != 0 ? envelope.session() : "";
        return new Frame.RoutedStanza(
                recipient,
                envelope.hops(),
                endpoint,
                session,
                envelope.sequenceNumber(),
                envelope.stanza(),
                envelope.source() == null ? null : envelope.priority(),
                envelope.mayBeResent(),
                envelope.mayBeAcknowledged());
    }

    private boolean sent(NodeId node, Envelope envelope, NodeBus.SendResult result) {
        if (result == NodeBus.SendResult.UNREACHABLE) {
            return false;
        }
        meters.count(envelope.hops() == 0 ? RouteOutcome.FORWARDED : RouteOutcome.SENT_AFTER);
        StanzaSource source = envelope.source();
        if (result == NodeBus.SendResult.CONGESTED && source != null) {
            Congestion congestion = new Congestion(node);
            source.pauseReading(congestion);
            bus.onWritable(node, () -> source.resumeReading(congestion));
        }
        return true;
    }

    /** Returns the event loop that writes the frames sent by the calling thread. */
    public EventExecutor loop() {
        return bus.loop();
    }

    /**
     * Sends a stanza to a component connection on another node, and asks that node for a delivery receipt (see
     * {@code ComponentQueue}). The stanza is buffered while the link is down.
     */
    public boolean send(ComponentConnectionEntry to, Envelope envelope, long queueId, int number) {
        Frame.RoutedStanza routed = routed(RecipientSelectionMode.ONLY, to.connection(), envelope);
        ByteBuf frame = FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.Tracked(queueId, number, routed));
        return sent(to.node(), envelope, bus.sendOrQueue(to.node(), frame));
    }

    /** Sends delivery receipts and flushes the link. */
    void sendReceipts(NodeId node, Frame.Receipts receipts) {
        bus.sendOrQueue(node, FrameCodec.encode(ByteBufAllocator.DEFAULT, receipts));
        bus.flush(node);
    }

    /** Sends a control frame, which is buffered while the link is down. */
    public void sendControl(NodeId node, ByteBuf frame) {
        bus.sendOrQueue(node, frame);
    }

    /**
     * Buffers a stanza in the node bus while this node is fenced. When the node is serving again, the bus passes the
     * stanza to {@code ReturnedStanzaHandler}, which routes it. Returns false if the buffer is full.
     */
    public boolean keepUntilServing(Frame.RoutedStanza routed) {
        return bus.holdUntilServing(FrameCodec.encode(ByteBufAllocator.DEFAULT, routed));
    }

    /**
     * Asks another node to pause or resume a sender. The frame may be lost without harm. If a resume frame is lost, the
     * sender resumes after a timeout (see {@code Endpoint}). If a pause frame is lost, another one is sent later.
     */
    void flow(NodeId node, Frame.FlowControl flow) {
        bus.send(node, FrameCodec.encode(ByteBufAllocator.DEFAULT, flow));
    }

    public void seen(NodeId node, Frame.PresenceSeen seen) {
        bus.send(node, FrameCodec.encode(ByteBufAllocator.DEFAULT, seen));
    }
}
