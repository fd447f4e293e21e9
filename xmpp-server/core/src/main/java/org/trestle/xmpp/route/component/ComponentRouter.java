package org.trestle.xmpp.route.component;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.time.Timers;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.policy.DrainingNodes;
import org.trestle.xmpp.route.bus.ComponentDeliveryAckSender;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.FrameCodec;
import org.trestle.xmpp.route.bus.OtherNodeStanzaSource;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.delivery.RouterDependencies;
import org.trestle.xmpp.route.delivery.StanzaBouncer;
import org.trestle.xmpp.route.delivery.StanzaDispatcher;

/**
 * Routes stanzas to components, and exchanges the related control frames with other nodes. XEP-0114 has no
 * acknowledgements, so a stanza counts as delivered once it is written to the component's socket. Until then, the
 * sender's node can resend it to the next connection. Thread-safe.
 */
public final class ComponentRouter implements ComponentDelivery, ClusterSessionDirectory.Listener {
    private static final Duration FORWARDING_CHECK_INTERVAL = Duration.ofMillis(100);

    private final Cluster cluster;
    private final Timers timers;
    private final RoutingFrameSender link;
    private final ComponentDeliveryAckSender receipts;
    private final ComponentReconnectBuffer reconnectBuffer;
    private final ComponentResendQueue resendQueue;
    private final ClosingConnectionBuffer closingConnections;
    private final List<ListenerRegistration> subscriptions;
    /** Whether all nodes send delivery receipts for components. */
    private volatile boolean receiptsEnabled;

    /** @param onUnknownOutcome handles a stanza whose delivery outcome cannot be determined */
    public ComponentRouter(
            RouterDependencies parts,
            RoutingFrameSender link,
            StanzaDispatcher delivery,
            StanzaBouncer bounces,
            RouteMeters meters,
            Consumer<Envelope> onUnknownOutcome) {
        this.cluster = parts.cluster();
        this.timers = parts.timers();
        this.link = link;
        ClusterSessionDirectory directory = cluster.directory();
        receipts = new ComponentDeliveryAckSender(link, parts.timers());
        reconnectBuffer = new ComponentReconnectBuffer(
                directory,
                new DrainingNodes(cluster.tables()),
                link::loop,
                envelope -> route(envelope, null),
                parts.memory(),
                meters);
        resendQueue = new ComponentResendQueue(
                directory, link, reconnectBuffer, parts.memory(), this::route, onUnknownOutcome);
        ComponentConnectionSelector selector = new ComponentConnectionSelector(
                directory, delivery, bounces, reconnectBuffer, parts.endpoints(), resendQueue, () -> receiptsEnabled);
        closingConnections = new ClosingConnectionBuffer(link::loop, parts.memory(), bounces, selector::route);
        checkFeatureLevel();
        subscriptions = List.of(
                directory.listen(reconnectBuffer), directory.listen(this), cluster.onServing(resendQueue::serving));
    }

    private void checkFeatureLevel() {
        receiptsEnabled = cluster.level() >= Cluster.LEVEL_COMPONENT_RECEIPTS;
    }

    private void route(Envelope envelope, @Nullable String excludedConnection) {
        route(envelope.recipient().domain(), envelope, excludedConnection);
    }

    /**
     * Routes a stanza to a component; see {@link ComponentConnectionSelector#route}. The work runs on the sender's
     * event loop, which keeps the stanzas of one sender in order.
     */
    public void route(String domain, Envelope envelope, @Nullable String excludedConnection) {
        EventExecutor loop = senderLoop(envelope);
        if (loop.inEventLoop()) {
            closingConnections.route(domain, envelope, excludedConnection);
        } else {
            execute(loop, () -> closingConnections.route(domain, envelope, excludedConnection));
        }
    }

    /**
     * Returns a stage that completes when the caller should ask again, or null if no stanza of the sender may have to go
     * from this node to a component's next connection. Must be called on the sender's event loop.
     */
    public @Nullable CompletionStage<?> awaitForwarded(String sequenceId, int upToNumber) {
        if (!reconnectBuffer.holds(sequenceId)
                && !closingConnections.holds(sequenceId)
                && !resendQueue.mayResend(sequenceId, upToNumber)) {
            return null;
        }
        CompletableFuture<Void> later = new CompletableFuture<>();
        timers.after(FORWARDING_CHECK_INTERVAL, () -> later.complete(null));
        return later;
    }

    private EventExecutor senderLoop(Envelope envelope) {
        return envelope.source() instanceof Endpoint source ? source.loop() : link.loop();
    }

    private static void execute(EventExecutor loop, Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException stopped) {
            return; // The event loop has shut down, so there is no sender left to notify.
        }
    }

    /**
     * Rechecks the cluster's feature level when a component connects, because the connection's node may run a release
     * that sends no delivery receipts.
     */
    @Override
    public void attached(ComponentConnectionEntry attachment) {
        checkFeatureLevel();
    }

    /**
     * Resends the unconfirmed stanzas for components on a lost node. The node's remaining frames are processed first,
     * because they may contain delivery receipts.
     */
    @Override
    public void nodeLost(NodeId node) {
        cluster.bus().whenDrained(node, () -> resendQueue.nodeLost(node));
    }

    /** Applies the delivery receipts of another node. */
    public void onReceipts(Frame.Receipts received) {
        resendQueue.written(received);
    }

    /** Resends the unconfirmed stanzas of a connection that has closed on another node. */
    public void onRemoteConnectionClosed(String connection) {
        resendQueue.resendUnconfirmed(connection);
    }

    /** Starts to buffer stanzas for a component whose connection on another node was lost. */
    public void onRemoteDisconnect(String domain) {
        reconnectBuffer.expectReconnect(domain);
    }

    public OtherNodeStanzaSource.Receipt receipt(Frame.Tracked tracked) {
        return new OtherNodeStanzaSource.Receipt(receipts, tracked.queueId(), tracked.number());
    }

    public boolean isOwn(long queueId) {
        return resendQueue.isOwn(queueId);
    }

    @Override
    public void sendReceipts() {
        receipts.send();
    }

    @Override
    public void rerouteUnwritten(Stanza stanza, StanzaSource source, String connection) {
        Envelope envelope = new Envelope(stanza, source, 1);
        if (!OtherNodeStanzaSource.isTrackedBySender(envelope)) {
            String domain = envelope.recipient().domain();
            execute(senderLoop(envelope), () -> closingConnections.routeUnwritten(domain, envelope, connection));
        }
    }

    @Override
    public void componentConnectionClosing(String domain, String connection, EventExecutor loop) {
        closingConnections.closing(domain, connection, loop);
    }

    @Override
    public void componentDisconnected(String domain) {
        reconnectBuffer.expectReconnect(domain);
        broadcast(() -> FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.ComponentDisconnected(domain)));
    }

    @Override
    public void componentConnectionClosed(String connection) {
        closingConnections.closed(connection);
        receipts.sendNow(); // All receipts must precede the ConnectionClosed frame.
        broadcast(() -> FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.ConnectionClosed(connection)));
    }

    private void broadcast(Supplier<ByteBuf> frame) {
        if (receiptsEnabled) {
            for (ClusterStatus.Peer peer : cluster.status().servers()) {
                NodeId node = peer.id();
                if (peer.up() && !node.equals(cluster.self())) {
                    link.sendControl(node, frame.get());
                }
            }
        }
    }

    /**
     * Rechecks the cluster's feature level, and applies the timeouts for buffered and unconfirmed stanzas. Called about
     * once a second.
     */
    public void tick() {
        checkFeatureLevel();
        closingConnections.tick();
        resendQueue.tick();
        reconnectBuffer.tick();
    }

    public void close() {
        subscriptions.forEach(ListenerRegistration::close);
    }
}
