package org.trestle.xmpp.route;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.EventExecutor;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.LocalDomains;
import org.trestle.xmpp.session.Source;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;

/** Frames to other nodes: all that one stream sends comes from its event loop, and so keeps its order. */
final class BusLink {

    /** The holder of a source that feeds a congested link. */
    private record Congestion(NodeId node) {}

    /** An anonymous sender's IQ of up to this size is admitted like an account's, which keeps the signaling of calls going. */
    private static final int SMALL_STANZA_BYTES = 8 * 1024;

    private final NodeBus bus;
    private final LocalDomains domains;
    private final RouteMeters meters;

    BusLink(NodeBus bus, LocalDomains domains, RouteMeters meters) {
        this.bus = bus;
        this.domains = domains;
        this.meters = meters;
    }

    /**
     * Sends a stanza to a node; false when the node cannot be reached. What is for a session waits for a link that is away for
     * a moment; a component may have another connection, which gets it at once.
     */
    boolean send(NodeId node, Recipient recipient, @Nullable String endpoint, Transit transit) {
        if (!admits(node, transit)) {
            return false;
        }
        Stanza stanza = transit.stanza();
        ByteBuf frame = FrameCodec.encode(ByteBufAllocator.DEFAULT, carried(recipient, endpoint, transit));
        Jid to = stanza.to();
        boolean isForSession = to != null && domains.test(to.domain());
        return sent(node, transit, isForSession ? bus.sendOrKeep(node, frame) : bus.send(node, frame));
    }

    /** Returns whether the link to a node has room for the stanza at the priority of its sender. */
    boolean admits(NodeId node, Transit transit) {
        int size = transit.stanza().footprint();
        Priority sender = transit.priority();
        boolean signaling =
                sender == Priority.ANONYMOUS && size <= SMALL_STANZA_BYTES && transit.stanza() instanceof Iq;
        return bus.admits(node, size, signaling ? Priority.ACCOUNT : sender);
    }

    private static Frame.Carried carried(Recipient recipient, @Nullable String endpoint, Transit transit) {
        String session = transit.stanza() instanceof Presence || transit.number() != 0 ? transit.session() : "";
        return new Frame.Carried(
                recipient,
                transit.hops(),
                endpoint,
                session,
                transit.number(),
                transit.stanza(),
                transit.source() == null ? null : transit.priority());
    }

    private boolean sent(NodeId node, Transit transit, NodeBus.Verdict verdict) {
        if (verdict == NodeBus.Verdict.UNREACHABLE) {
            return false;
        }
        meters.count(transit.hops() == 0 ? RouteOutcome.FORWARDED : RouteOutcome.SENT_AFTER);
        Source source = transit.source();
        if (verdict == NodeBus.Verdict.CONGESTED && source != null) {
            Congestion congestion = new Congestion(node);
            source.hold(congestion);
            bus.onWritable(node, () -> source.release(congestion));
        }
        return true;
    }

    /** The event loop that brings out what this thread sends. */
    EventExecutor loop() {
        return bus.loop();
    }

    /** Sends a stanza to a connection of a component, as that {@link ComponentWays way} knows it; it waits for a link that is away. */
    boolean send(Attachment to, Transit transit, long way, int number) {
        Frame.Carried carried = carried(Recipient.ONLY, to.connection(), transit);
        ByteBuf frame = FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.Tracked(way, number, carried));
        return sent(to.node(), transit, bus.sendOrKeep(to.node(), frame));
    }

    /** Brought out at once. */
    void written(NodeId node, Frame.Written written) {
        bus.sendOrKeep(node, FrameCodec.encode(ByteBufAllocator.DEFAULT, written));
        bus.flush(node);
    }

    /** It waits for a link that is away. */
    void say(NodeId node, ByteBuf frame) {
        bus.sendOrKeep(node, frame);
    }

    /** It comes back to {@link Returns} when this node serves. */
    boolean keep(Frame.Carried carried) {
        return bus.keep(FrameCodec.encode(ByteBufAllocator.DEFAULT, carried));
    }

    /** A lost one is made up for: who stopped goes on after a while (see {@code Endpoint}), who did not is stopped again. */
    void flow(NodeId node, Frame.Flow flow) {
        bus.send(node, FrameCodec.encode(ByteBufAllocator.DEFAULT, flow));
    }

    void seen(NodeId node, Frame.Seen seen) {
        bus.send(node, FrameCodec.encode(ByteBufAllocator.DEFAULT, seen));
    }
}
