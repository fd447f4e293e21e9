package org.trestle.xmpp.route.component;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.policy.DrainingNodes;
import org.trestle.xmpp.route.bus.ComponentDeliveryAckSender;
import org.trestle.xmpp.route.bus.DeliveryReceipt;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.FrameCodec;
import org.trestle.xmpp.route.bus.QueueSequence;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.delivery.AwaitedComponents;
import org.trestle.xmpp.route.delivery.OpenRequestTracker;
import org.trestle.xmpp.route.delivery.RouterDependencies;
import org.trestle.xmpp.route.delivery.StanzaBouncer;
import org.trestle.xmpp.route.delivery.StanzaDispatcher;

/**
 * Routes stanzas to components, and exchanges the related control frames with other nodes. A stanza stays in a
 * {@link ComponentQueue} on its sender's event loop until a connection of the component confirms it. XEP-0114 has no
 * acknowledgements, so a plain connection does that when it has written the stanza to its socket. Thread-safe.
 */
public final class ComponentRouter implements ComponentDelivery, ClusterSessionDirectory.Listener {

    private final Cluster cluster;

    private final RoutingFrameSender link;
    private final DrainingNodes draining;
    private final ComponentDeliveryAckSender receipts;
    private final ComponentConnectionSelector connections;
    private final ComponentTransfers transfers;
    private final ComponentQueue.Services services;
    private final List<ListenerRegistration> subscriptions;

    private final Map<EventExecutor, LoopQueues> queues = new ConcurrentHashMap<>();

    public ComponentRouter(
            RouterDependencies parts,
            AwaitedComponents awaited,
            RoutingFrameSender link,
            StanzaDispatcher delivery,
            OpenRequestTracker requests,
            StanzaBouncer bounces,
            ComponentTrafficRegistry traffic,
            RouteMeters meters) {
        this.cluster = parts.cluster();

        this.link = link;
        draining = new DrainingNodes(cluster.tables());
        receipts = new ComponentDeliveryAckSender(link, parts.timers());
        connections =
                new ComponentConnectionSelector(cluster, parts.delivery().leases(), awaited, parts.endpoints(), meters);
        transfers = new ComponentTransfers(link, delivery);
        services = new ComponentQueue.Services(
                connections,
                transfers,
                new QueueSequence(),
                parts.waiting(),
                requests,
                parts.memory(),
                bounces,
                traffic,
                parts.handover(),
                parts.pools(),
                parts.domains(),
                parts.limits(),
                parts.timers());
        subscriptions = List.of(
                cluster.directory().listen(this),
                cluster.onServing(this::onServingChanged),
                parts.pools().onPlacementChanged(call -> onEachLoop(ofLoop -> ofLoop.advance(call))),
                parts.delivery().leases().onChanged((address, lease) -> {
                    if (LeaseAddress.isInPool(address)) {
                        advanceQueues();
                    }
                }),
                parts.delivery().leases().onEnded((address, session) -> advanceQueues()));
    }

    /** Routes a stanza to a component. The work runs on the sender's event loop, which keeps its stanzas in order. */
    public void route(String domain, Envelope envelope) {
        EventExecutor loop = envelope.source() instanceof Endpoint source ? source.loop() : link.loop();
        if (!loop.inEventLoop()) {
            execute(loop, () -> route(domain, envelope));
            return;
        }
        queues.computeIfAbsent(loop, first -> new LoopQueues(loop, services)).add(domain, envelope);
    }

    /** Returns whether a matching stanza of a session has yet to be sent. Must be called on that session's event loop. */
    public boolean queues(String session, Predicate<Stanza> matches) {
        return anyQueue(session, queue -> queue.hasUnsent(session, matches));
    }

    /** Like {@link #queues}, but includes the stanzas that were sent and are not confirmed. */
    public boolean hasUnconfirmed(String session, Predicate<Stanza> matches) {
        return anyQueue(session, queue -> queue.hasUnconfirmed(session, matches));
    }

    private boolean anyQueue(String session, Predicate<ComponentQueue> matches) {
        return queues.entrySet().stream()
                .filter(ofLoop -> ofLoop.getKey().inEventLoop())
                .flatMap(ofLoop -> ofLoop.getValue().ofSender(session))
                .anyMatch(matches);
    }

    @Override
    public CompletionStage<Long> backlog(String domain) {
        return queues.entrySet().stream()
                .map(ofLoop -> CompletableFuture.supplyAsync(
                        () -> ofLoop.getValue().backlog(domain).stanzas(), ofLoop.getKey()))
                .reduce(CompletableFuture.completedFuture(0L), (one, other) -> one.thenCombine(other, Long::sum));
    }

    @Override
    public CompletionStage<Long> returnQueued() {
        connections.markStopping();
        return queues.entrySet().stream()
                .map(ofLoop -> CompletableFuture.supplyAsync(ofLoop.getValue()::returnQueued, ofLoop.getKey()))
                .reduce(CompletableFuture.completedFuture(0L), (one, other) -> one.thenCombine(other, Long::sum));
    }

    /** Sends the stanzas that need not wait any longer. */
    public void advanceQueues() {
        onEachLoop(LoopQueues::advance);
    }

    private void onEachLoop(Consumer<LoopQueues> task) {
        queues.forEach((loop, ofLoop) -> execute(loop, () -> task.accept(ofLoop)));
    }

    @Override
    public void forEachBacklog(BiConsumer<String, Backlog> consumer) {
        queues.values().forEach(ofLoop -> ofLoop.backlogs().forEach(consumer));
    }

    @Override
    public boolean mayReconnect(String domain) {
        return connections.mayReconnect(domain);
    }

    static void execute(EventExecutor loop, Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException stopped) {
            return; // The event loop has shut down, so there is no sender left to notify.
        }
    }

    private void onServingChanged(boolean serving) {
        transfers.serving(serving);
        advanceQueues();
    }

    @Override
    public ComponentTrafficRegistry traffic() {
        return services.traffic();
    }

    @Override
    public void attached(ComponentConnectionEntry attachment) {
        traffic().of(attachment.domain()); // The metrics begin at zero on every node.
        connections.reconnected(attachment.domain());
        advanceQueues();
    }

    @Override
    public void detached(ComponentConnectionEntry attachment, ClusterSessionDirectory.Cause cause) {
        boolean isExpected = cause != ClusterSessionDirectory.Cause.CLOSED || draining.contains(attachment.node());
        if (!isExpected) {
            connections.leaves(attachment);
        } else if (cluster.directory().active(attachment.domain()) == null) {
            connections.expectReconnect(attachment.domain());
        }
    }

    /**
     * Resends the unconfirmed stanzas for components on a lost node. The node's remaining frames are processed first,
     * because they may contain delivery receipts.
     */
    @Override
    public void nodeLost(NodeId node) {
        cluster.bus().whenDrained(node, () -> {
            for (ComponentConnectionEntry connection : transfers.connections()) {
                List<ComponentConnectionEntry> listed = cluster.directory().attachments(connection.domain());
                // If this node was the lost one, it may have accepted a connection since, which is not listed yet.
                if (connection.node().equals(node)
                        && !listed.contains(connection)
                        && !connections.isOpenHere(connection)) {
                    if (listed.isEmpty()) {
                        connections.expectReconnect(connection.domain());
                    }
                    connections.closed(connection.connection());
                }
            }
            advanceQueues();
        });
    }

    /** Applies the delivery receipts of another node. */
    public void onReceipts(Frame.Receipts received) {
        transfers.confirm(received);
    }

    public void onRefusal(Frame.Refusal refusal) {
        transfers.onRefusal(refusal);
    }

    /** Resends the unconfirmed stanzas of a connection that has closed. */
    public void onConnectionClosed(String connection) {
        connections.closed(connection);
        advanceQueues();
    }

    /** Starts to queue stanzas for a component whose connection on another node was lost. */
    public void onRemoteDisconnect(String domain) {
        connections.expectReconnect(domain);
    }

    /** Returns the receipt of a stanza for the node that has sent it. */
    public DeliveryReceipt receipt(NodeId sender, Frame.Tracked tracked) {
        long queueId = tracked.queueId();
        int number = tracked.number();
        return new DeliveryReceipt() {
            @Override
            public void confirm() {
                receipts.written(sender, queueId, number);
            }

            @Override
            public void reportRefusal() {
                link.sendControl(
                        sender, FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.Refusal(queueId, number)));
            }
        };
    }

    public boolean isOwn(long queueId) {
        return transfers.isOwn(queueId);
    }

    @Override
    public void sendReceipts() {
        receipts.send();
    }

    @Override
    public void componentDisconnected(String domain) {
        connections.expectReconnect(domain);
        broadcast(() -> FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.ComponentDisconnected(domain)));
    }

    @Override
    public void componentConnectionClosed(String connection) {
        onConnectionClosed(connection);
        receipts.sendNow(); // All receipts must precede the ConnectionClosed frame.
        broadcast(() -> FrameCodec.encode(ByteBufAllocator.DEFAULT, new Frame.ConnectionClosed(connection)));
    }

    private void broadcast(Supplier<ByteBuf> frame) {
        for (NodeId node : cluster.members().otherServersUp()) {
            link.sendControl(node, frame.get());
        }
    }

    /** Applies the timeouts of the queues. Called about once a second. */
    public void tick() {
        if (!cluster.serving()) {
            return; // No component can reconnect or confirm a stanza without a quorum, so that time does not count.
        }
        connections.tick();
        onEachLoop(LoopQueues::tick);
    }

    public void close() {
        subscriptions.forEach(ListenerRegistration::close);
    }
}
