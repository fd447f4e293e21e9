package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;

/**
 * The outgoing links of one group of event loops. For each peer, the group has one link for requests, and each event
 * loop has one link for one-way messages. Threads outside the group use the links of the first loop.
 *
 * <p>A transport has one group for client traffic (the data plane), one for elections and failure detection (the control
 * plane), and one for the log. The groups share the address book and the message handlers.
 */
final class OutboundLinkGroup implements PeerTransport {
    private final NettyTransport owner;
    private final PeerLinkDependencies context;
    private final Map<NodeId, PeerRequestSender> requestLinks = new ConcurrentHashMap<>();
    private final List<EventLoopPeerLinks> loops;
    private final FastThreadLocal<EventLoopPeerLinks> ownLoop = new FastThreadLocal<>() {
        @Override
        protected EventLoopPeerLinks initialValue() {
            return loopOfThisThread();
        }
    };

    OutboundLinkGroup(NettyTransport owner, PeerLinkDependencies context, List<EventLoop> loops) {
        this.owner = owner;
        this.context = context;
        this.loops = loops.stream()
                .map(loop -> new EventLoopPeerLinks(context, loop))
                .toList();
    }

    /** Dials the node at once, without waiting for the end of the backoff. */
    void redial(NodeId node) {
        Stream.<OutboundLink>concat(
                        Stream.ofNullable(requestLinks.get(node)),
                        loops.stream().flatMap(loop -> Stream.ofNullable(loop.to(node))))
                .forEach(link -> link.loop().execute(link::connect));
    }

    /** Closes the request link to a node that was removed or has a new address. */
    void disconnect(NodeId node) {
        PeerRequestSender link = requestLinks.remove(node);
        if (link != null) {
            link.loop().execute(() -> link.close("it is no longer a member at that address"));
        }
    }

    /** Opens the missing links to these peers, and closes the one-way links to all others. */
    void update(List<Peer> peers) {
        peers.forEach(this::openRequestLink);
        loops.forEach(loop -> loop.loop().execute(() -> loop.update(peers)));
    }

    /** Opens the request link to a peer, unless it exists. */
    void openRequestLink(Peer peer) {
        requestLinks.computeIfAbsent(peer.node(), fresh -> dial(peer));
    }

    private PeerRequestSender dial(Peer peer) {
        PeerRequestSender link =
                new PeerRequestSender(context, loops.get(0).loop(), peer, node -> owner.onLinkSilent(this, node));
        link.loop().execute(link::connect);
        return link;
    }

    /**
     * Closes and reconnects the one-way links to a node that has stopped responding. They cannot detect that condition
     * themselves, because unlike a request link they expect no responses.
     */
    void dropOneWayLinks(NodeId node) {
        loops.forEach(loop -> loop.loop().execute(() -> loop.drop(node, "the peer is not responding")));
    }

    /** Completes when every loop has run the tasks that were submitted before this call. */
    CompletableFuture<Void> settled() {
        return CompletableFuture.allOf(loops.stream()
                .map(loop -> CompletableFuture.runAsync(() -> {}, loop.loop()))
                .toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public CompletionStage<byte[]> request(NodeId to, String subject, byte[] body, Duration timeout) {
        PeerRequestSender link = requestLinks.get(to);
        if (link == null) {
            return CompletableFuture.failedFuture(
                    new PeerException(PeerException.Kind.UNREACHABLE, "node " + to + " is not a member"));
        }
        if (FrameWireFormat.FIXED + FrameWireFormat.subject(subject).length() + body.length
                > context.limits.frameBytes()) {
            return CompletableFuture.failedFuture(new PeerException(
                    PeerException.Kind.UNREACHABLE, "a request of " + body.length + " bytes is too long to be sent"));
        }
        return link.submit(subject, body, timeout);
    }

    @Override
    public EventExecutor loop() {
        return ownLoop.get().loop();
    }

    @Override
    public boolean send(NodeId to, String subject, ByteBuf body) {
        EventLoopPeerLinks own = ownLoop.get();
        if (own.loop().inEventLoop()) {
            return send(own, to, subject, body);
        }
        if (!writable(to)) {
            body.release();
            context.meters.messageDropped(TransportMeters.Reason.NO_LINK);
            return false;
        }
        own.loop().execute(() -> send(own, to, subject, body));
        return true;
    }

    private boolean send(EventLoopPeerLinks from, NodeId to, String subject, ByteBuf body) {
        OneWayMessageSender link = from.to(to);
        if (link == null
                || FrameWireFormat.FIXED + subject.length() + body.readableBytes() > context.limits.frameBytes()) {
            body.release();
            context.meters.messageDropped(
                    link == null ? TransportMeters.Reason.NO_LINK : TransportMeters.Reason.QUEUE_FULL);
            return false;
        }
        return link.send(subject, body);
    }

    @Override
    public void flush(NodeId to) {
        EventLoopPeerLinks own = ownLoop.get();
        OneWayMessageSender link = own.loop().inEventLoop() ? own.to(to) : null;
        if (link != null) {
            link.flush();
        }
    }

    @Override
    public boolean writable(NodeId to) {
        OneWayMessageSender link = ownLoop.get().to(to);
        return link != null && link.writable();
    }

    @Override
    public void onWritable(NodeId to, Runnable task) {
        EventLoopPeerLinks own = ownLoop.get();
        if (!own.loop().inEventLoop()) {
            own.loop().execute(() -> onWritable(to, task));
            return;
        }
        OneWayMessageSender link = own.to(to);
        if (link == null) {
            own.loop().execute(task);
        } else {
            link.onWritable(task);
        }
    }

    private EventLoopPeerLinks loopOfThisThread() {
        for (EventLoopPeerLinks links : loops) {
            if (links.loop().inEventLoop()) {
                return links;
            }
        }
        return loops.get(0);
    }

    // The methods below delegate to the owning transport, because they use state that all of its link groups share.

    @Override
    public PeerTransport control() {
        return owner.control();
    }

    @Override
    public @Nullable PeerTransport logPlane() {
        return owner.logPlane();
    }

    @Override
    public CompletionStage<byte[]> requestBulk(NodeId to, String subject, byte[] body, Duration timeout) {
        return owner.openBulkLink(this, to).request(to, subject, body, timeout);
    }

    @Override
    public int maxPacketBytes() {
        return owner.maxPacketBytes();
    }

    @Override
    public NodeId self() {
        return owner.self();
    }

    @Override
    public void handle(String subject, BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler) {
        owner.handle(subject, handler);
    }

    @Override
    public void onMessage(String subject, BiConsumer<NodeId, ByteBuf> handler) {
        owner.onMessage(subject, handler);
    }

    @Override
    public boolean hasInboundLink(NodeId from) {
        return owner.hasInboundLink(from);
    }

    @Override
    public void addresses(Map<NodeId, NodeAddress> addressBook) {
        owner.addresses(addressBook);
    }

    @Override
    public long lastHeard(NodeId node) {
        return owner.lastHeard(node);
    }

    @Override
    public @Nullable String trustProblem() {
        return owner.trustProblem();
    }

    @Override
    public boolean hasExited(NodeId node) {
        return owner.hasExited(node);
    }

    @Override
    public ListenerRegistration onRefused(Consumer<NodeId> listener) {
        return owner.onRefused(listener);
    }
}
