package org.trestle.xmpp.route;

import io.netty.buffer.ByteBuf;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.connector.SequenceId;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.route.bus.DeliveryReceipt;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.FrameCodec;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.route.bus.OtherNodeStanzaSource;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.bus.StanzaDropReason;
import org.trestle.xmpp.route.component.ComponentRouter;
import org.trestle.xmpp.route.delivery.ComponentPresenceTracker;
import org.trestle.xmpp.route.delivery.RouterDependencies;
import org.trestle.xmpp.route.delivery.StanzaDispatcher;
import org.trestle.xmpp.route.presence.PresenceBroadcaster;

/**
 * Dispatches every frame that arrives on the node bus by its {@link FrameType}. It runs on the event loop that has read the
 * frame.
 */
final class FrameDispatcher {
    /** A slow recipient on another node, on whose behalf a local sender is paused. */
    private record Holder(NodeId node, String name) {}

    private final RouterDependencies dependencies;
    private final RoutingFrameSender link;
    private final Consumer<Envelope> router;
    private final StanzaDispatcher delivery;
    private final ComponentRouter components;
    private final ComponentPresenceTracker presenceTracker;
    private final PresenceBroadcaster broadcaster;

    private final BiConsumer<NodeId, ByteBuf> replication;
    private final RouteMeters meters;

    FrameDispatcher(
            RouterDependencies dependencies,
            RoutingFrameSender link,
            Consumer<Envelope> router,
            StanzaDispatcher delivery,
            ComponentRouter components,
            ComponentPresenceTracker presenceTracker,
            PresenceBroadcaster broadcaster,
            BiConsumer<NodeId, ByteBuf> replication,
            RouteMeters meters) {
        this.dependencies = dependencies;
        this.link = link;
        this.router = router;
        this.delivery = delivery;
        this.components = components;
        this.presenceTracker = presenceTracker;
        this.broadcaster = broadcaster;

        this.replication = replication;
        this.meters = meters;
    }

    /** Starts to receive frames from the node bus, including late frames from nodes that have been declared lost. */
    void start(NodeBus bus) {
        bus.setTerminalFrames(FrameType::hasReplicationRecords);
        bus.receiveLate((node, bytes) -> dispatch(node, bytes, true));
        bus.receive((node, bytes) -> dispatch(node, bytes, false));
    }

    /**
     * Passes a frame to its handler.
     *
     * @param senderLost whether the sending node has been declared lost. Its replication records and delivery receipts
     *     are still processed, but its stanzas are dropped because they will be sent again. If that node is still
     *     running, it reroutes them; otherwise its clients resend them.
     */
    private void dispatch(NodeId node, ByteBuf bytes, boolean senderLost) {
        if (FrameType.isReplication(bytes)) {
            replication.accept(node, bytes.skipBytes(1));
            return;
        }
        if (FrameType.of(bytes) == FrameType.FEDERATION) {
            dependencies.delivery().remoteDomains().receive(node, bytes, senderLost);
            return;
        }
        Frame frame;
        try {
            frame = FrameCodec.decode(bytes);
        } catch (IllegalArgumentException malformed) {
            meters.dropped(StanzaDropReason.FRAME);
            return;
        }
        if (senderLost && !concernsComponentQueue(frame)) {
            meters.dropped(StanzaDropReason.FRAME);
            return;
        }
        switch (frame) {
            case Frame.RoutedStanza routed -> receiveStanza(node, routed, null);
            case Frame.Tracked tracked -> receiveStanza(node, tracked.routed(), components.receipt(node, tracked));
            case Frame.Receipts receipts -> components.onReceipts(receipts);
            case Frame.Refusal refusal -> components.onRefusal(refusal);
            case Frame.ConnectionClosed closed -> components.onConnectionClosed(closed.connection());
            case Frame.ComponentDisconnected disconnected -> components.onRemoteDisconnect(disconnected.domain());
            case Frame.FlowControl flow -> flow(node, flow);
            case Frame.PresenceSeen seen -> presenceTracker.seen(seen);
            case Frame.Broadcast broadcast -> broadcaster.receive(node, broadcast);
            case Frame.BroadcastRequest request -> broadcaster.repeat(node, request.session());
        }
    }

    /** Returns whether a frame reports on a component's stanzas or connections, which stays true when its sender is lost. */
    private static boolean concernsComponentQueue(Frame frame) {
        return switch (frame) {
            case Frame.Receipts _, Frame.Refusal _, Frame.ConnectionClosed _, Frame.ComponentDisconnected _ -> true;
            case Frame.RoutedStanza _,
                    Frame.Tracked _,
                    Frame.FlowControl _,
                    Frame.PresenceSeen _,
                    Frame.Broadcast _,
                    Frame.BroadcastRequest _ -> false;
        };
    }

    private void receiveStanza(NodeId node, Frame.RoutedStanza routed, @Nullable DeliveryReceipt receipt) {
        Stanza stanza = routed.stanza();
        StanzaSource source = new OtherNodeStanzaSource(
                link, node, sourceOf(stanza), new SequenceId(routed.session()).session(), priorityOf(routed));
        Envelope envelope = new Envelope(
                        stanza,
                        source,
                        routed.hops() + 1,
                        routed.session(),
                        routed.number(),
                        routed.mayBeResent(),
                        receipt)
                .acceptedIf(routed.mayBeAcknowledged());
        if (routed.recipient() == RecipientSelectionMode.ADDRESS) {
            router.accept(envelope);
        } else {
            delivery.deliverFromNode(routed.endpoint(), routed.recipient(), envelope);
        }
    }

    private Priority priorityOf(Frame.RoutedStanza routed) {
        Priority sender =
                routed.sender() == null ? dependencies.priorities().ofUnknownSender(routed.stanza()) : routed.sender();
        return sender == null ? Priority.RESERVED : sender;
    }

    /**
     * Returns the address of the connection to pause if the stanza's recipient is slow. For a session this is its full
     * JID. For a component it is the domain, because all of a component's addresses share its connection.
     */
    private Jid sourceOf(Stanza stanza) {
        Jid from = stanza.from();
        if (from == null) {
            throw new IllegalArgumentException("a stanza on the bus must have a sender");
        }
        return dependencies.domains().test(from.domain()) ? from : Jid.of(from.domain());
    }

    /**
     * Pauses or resumes a local sender. All local connections of a component are paused together, because the recipient
     * does not know which of them sent the stanza.
     */
    private void flow(NodeId node, Frame.FlowControl flow) {
        Holder holder = new Holder(node, flow.holder());
        ClusterSessionDirectory directory = dependencies.cluster().directory();
        Endpoints endpoints = dependencies.endpoints();
        if (flow.source() instanceof FullJid full) {
            Binding binding = directory.binding(full.bareJid().toString(), full.resource());
            if (binding != null) {
                apply(endpoints.get(binding.session()), flow.on(), holder);
            }
            return;
        }
        for (ComponentConnectionEntry attachment :
                directory.attachments(flow.source().domain())) {
            if (attachment.node().equals(dependencies.cluster().self())) {
                apply(endpoints.get(attachment.connection()), flow.on(), holder);
            }
        }
    }

    private static void apply(@Nullable Endpoint endpoint, boolean on, Holder holder) {
        if (endpoint == null) {
            return;
        }
        if (on) {
            endpoint.resumeReading(holder);
        } else {
            endpoint.pauseReading(holder);
        }
    }
}
