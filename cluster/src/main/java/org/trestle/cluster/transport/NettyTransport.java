package org.trestle.cluster.transport;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Clone;
import org.trestle.cluster.api.DialFailure;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;

/**
 * Implements {@link PeerTransport} over TCP with mutual TLS 1.3. It communicates only with nodes that have a
 * certificate from the cluster's CA and are in the address book. Each event loop has its own links to the peers; any
 * other thread uses the links of the first event loop.
 */
public final class NettyTransport implements PeerTransport {
    private final PeerLinkDependencies context;
    private final InboundConnections accepted;
    private final JoiningNodeAdmission joinAdmission;
    private final PortListener listener;
    private final Object addressBookLock = new Object();
    private final OutboundLinkGroup data;

    /**
     * The links for large transfers, kept separate so that they do not delay other traffic. They carry only requests,
     * and the link to a peer is opened by the first large transfer to it.
     */
    private final OutboundLinkGroup bulk;
    /** Like {@link #bulk}, but on the control thread. */
    private final OutboundLinkGroup controlBulk;

    /** The links for elections and failure detection. Without a control plane, they are those for client traffic. */
    private final OutboundLinkGroup control;

    private final @Nullable OutboundLinkGroup log;

    /** All sets of links except those for large requests. */
    private final List<OutboundLinkGroup> planes;

    private final List<OutboundLinkGroup> allLinks;
    private final int maxPacketBytes = InterfaceMtu.largest();

    private boolean closed;

    /** Creates a transport. {@code group} and {@code threads} belong to the caller and must outlive the transport. */
    public NettyTransport(
            TransportIdentity identity,
            EventLoopGroup group,
            @Nullable ControlPlaneEventLoops threads,
            Timers timers,
            TransportLimits limits,
            MeterRegistry meters) {
        context = new PeerLinkDependencies(group, threads, timers, limits, new TransportMeters(meters), identity);
        accepted = new InboundConnections(limits.connectionsPerPeer(), limits.handshakes());
        joinAdmission = new JoiningNodeAdmission(timers, limits);
        listener = new PortListener(context, accepted, joinAdmission);
        data = new OutboundLinkGroup(this, context, context.dataLoops);
        bulk = new OutboundLinkGroup(this, context, List.of(context.dataLoops.getLast()));
        control = threads == null ? data : new OutboundLinkGroup(this, context, List.of(threads.control()));
        log = threads == null ? null : new OutboundLinkGroup(this, context, List.of(threads.log()));
        planes = Stream.concat(Stream.of(data, control), Stream.ofNullable(log))
                .distinct()
                .toList();
        controlBulk = threads == null ? bulk : new OutboundLinkGroup(this, context, List.of(threads.control()));
        allLinks = Stream.concat(planes.stream(), Stream.of(bulk, controlBulk))
                .distinct()
                .toList();
        context.onInboundLink = node -> allLinks.forEach(links -> links.redial(node));
        context.onDisplaced = accepted::close;
        context.onClone = () -> {
            synchronized (addressBookLock) {
                Map<NodeId, NodeAddress> addressesByNode = new HashMap<>();
                context.addressBook().forEach((node, peer) -> addressesByNode.put(node, peer.address()));
                addresses(Map.of());
                addresses(addressesByNode);
            }
        };
    }

    /** Opens the cluster port. Fails with an {@link java.io.IOException} that names the port and says what to do. */
    public CompletionStage<Void> start(NodeAddress bind) {
        return listener.bind(bind.host(), bind.port());
    }

    /** Opens a free port on {@code host}, which {@link #port} then returns. */
    public CompletionStage<Void> startOnFreePort(String host) {
        return listener.bind(host, 0);
    }

    /** Returns the number of the open cluster port. */
    public int port() {
        return listener.port();
    }

    @Override
    public void renew(TransportIdentity identity) {
        context.identity(identity);
        context.closeUntrusted();
    }

    @Override
    public void requireLevel(int level) {
        context.versions.require(level);
    }

    /** Sets the policy for joining nodes. None is admitted until this is called. */
    public void joinAdmission(JoinPolicy policy) {
        joinAdmission.policy(policy);
    }

    /**
     * Registers the handler for a joining node's request. A failure's message is sent to that node, so it must not
     * contain secrets.
     */
    public void handleJoinRequest(String subject, BiFunction<JoiningNode, byte[], CompletionStage<byte[]>> handler) {
        joinAdmission.handle(FrameWireFormat.subject(subject), handler);
    }

    /** Closes the port and all connections. Pending requests fail. */
    public CompletionStage<Void> close() {
        synchronized (addressBookLock) {
            addresses(Map.of());
            closed = true;
        }
        CompletionStage<Void> port = listener.close();
        accepted.closeAll();
        context.lookup.close();
        context.meters.close();
        CompletableFuture<?>[] done =
                allLinks.stream().map(OutboundLinkGroup::settled).toArray(CompletableFuture<?>[]::new);
        return port.thenCompose(released -> CompletableFuture.allOf(done));
    }

    @Override
    public @Nullable String trustProblem() {
        return context.tls().clockProblem();
    }

    @Override
    public boolean isClone() {
        return context.isClone();
    }

    @Override
    public List<Clone> clones() {
        long now = context.timers.nanos();
        return context.addressBook().values().stream()
                .flatMap(peer ->
                        Stream.ofNullable(peer.instances().cloneHost(now)).map(host -> new Clone(peer.node(), host)))
                .toList();
    }

    @Override
    public NodeId self() {
        return context.tls().identity().node();
    }

    @Override
    public CompletionStage<byte[]> request(NodeId to, String subject, byte[] body, Duration timeout) {
        return data.request(to, subject, body, timeout);
    }

    @Override
    public CompletionStage<byte[]> requestBulk(NodeId to, String subject, byte[] body, Duration timeout) {
        return data.requestBulk(to, subject, body, timeout);
    }

    /** Returns the links for the large requests of {@code plane}, after opening the one to {@code to}. */
    OutboundLinkGroup openBulkLink(OutboundLinkGroup plane, NodeId to) {
        OutboundLinkGroup links = plane == data ? bulk : controlBulk;
        synchronized (addressBookLock) {
            Peer peer = context.peer(to);
            if (peer != null) {
                links.openRequestLink(peer);
            }
        }
        return links;
    }

    @Override
    public int maxPacketBytes() {
        return maxPacketBytes;
    }

    @Override
    public PeerTransport control() {
        return control;
    }

    @Override
    public @Nullable PeerTransport logPlane() {
        return log;
    }

    @Override
    public void handle(String subject, BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler) {
        context.handlers.put(FrameWireFormat.subject(subject), handler);
    }

    @Override
    public EventExecutor loop() {
        return data.loop();
    }

    @Override
    public boolean send(NodeId to, String subject, ByteBuf body) {
        return data.send(to, subject, body);
    }

    @Override
    public boolean hasInboundLink(NodeId from) {
        return accepted.count(from) > 0;
    }

    @Override
    public void flush(NodeId to) {
        data.flush(to);
    }

    @Override
    public boolean writable(NodeId to) {
        return data.writable(to);
    }

    @Override
    public void onWritable(NodeId to, Runnable task) {
        data.onWritable(to, task);
    }

    @Override
    public void onMessage(String subject, BiConsumer<NodeId, ByteBuf> handler) {
        context.messageHandlers.put(FrameWireFormat.subject(subject), handler);
    }

    @Override
    public void addresses(Map<NodeId, NodeAddress> next) {
        synchronized (addressBookLock) {
            if (closed) {
                return;
            }
            Map<NodeId, Peer> before = context.addressBook();
            Map<NodeId, Peer> addressesByNode = new HashMap<>();
            next.forEach((node, address) -> {
                if (!node.equals(self())) {
                    Peer known = before.get(node);
                    addressesByNode.put(node, known == null ? new Peer(node, address) : known.at(address));
                }
            });
            context.addressBook(addressesByNode);
            before.forEach((node, peer) -> {
                Peer now = addressesByNode.get(node);
                if (now == null) {
                    accepted.close(node);
                }
                if (now == null || !now.address().equals(peer.address())) {
                    allLinks.forEach(links -> links.disconnect(node));
                }
            });
            List<Peer> peers = List.copyOf(addressesByNode.values());
            planes.forEach(plane -> plane.update(peers));
        }
    }

    /**
     * Reconnects the one-way links to {@code node} after it has stopped answering requests. {@code plane} is the group
     * of links on which the silence was detected, and its links are always reconnected. If it is the control group,
     * the whole network path is probably dead, so the other groups are reconnected too. The links of the log also fall silent
     * when the peer's disk stalls, so they imply a dead path only if no other link has heard the peer either.
     */
    void onLinkSilent(OutboundLinkGroup plane, NodeId node) {
        boolean isUnheard = context.timers.nanos() - lastHeard(node)
                >= context.limits.silence().toNanos();
        if (plane == control || (plane == log && isUnheard)) {
            planes.forEach(each -> each.dropOneWayLinks(node));
        } else {
            plane.dropOneWayLinks(node);
        }
    }

    @Override
    public long lastHeard(NodeId node) {
        Peer peer = context.peer(node);
        return peer == null ? 0 : peer.lastHeard().get();
    }

    @Override
    public ListenerRegistration onRefused(Consumer<NodeId> refused) {
        context.refusedListeners.add(refused);
        return () -> context.refusedListeners.remove(refused);
    }

    @Override
    public boolean hasExited(NodeId node) {
        Peer peer = context.peer(node);
        return peer != null && peer.connections().indicateProcessExit();
    }

    @Override
    public @Nullable DialFailure dialFailure(NodeId node) {
        Peer peer = context.peer(node);
        return peer == null ? null : peer.connections().dialFailure();
    }
}
