package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.StreamSupport;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;

/** The state shared by all links of one transport. */
final class PeerLinkDependencies {
    private static final Logger LOG = LoggerFactory.getLogger(PeerLinkDependencies.class);

    final EventLoopGroup group;
    final List<EventLoop> dataLoops;
    final @Nullable ControlPlaneEventLoops threads;
    final Timers timers;
    final TransportLimits limits;
    final TransportMeters meters;
    final AddressLookup lookup = new AddressLookup();
    final PeerVersions versions = new PeerVersions();
    final Map<String, BiFunction<NodeId, byte[], CompletionStage<byte[]>>> handlers = new ConcurrentHashMap<>();
    final Map<String, BiConsumer<NodeId, ByteBuf>> messageHandlers = new ConcurrentHashMap<>();
    final List<Consumer<NodeId>> refusedListeners = new CopyOnWriteArrayList<>();

    /** Notified when a peer has connected to this node. */
    volatile Consumer<NodeId> onInboundLink = node -> {};

    /** Tells this process from another that has the same certificate. */
    final long instance = new SecureRandom().nextLong() | 1;

    /** Closes the inbound connections of a peer. */
    volatile Consumer<NodeId> onDisplaced = node -> {};

    /** Notified once when this node has turned out to be a clone. */
    volatile Runnable onClone = () -> {};

    /** The accepted connections that the event loop of the log has not registered yet. */
    final AtomicInteger waitingForLogLoop = new AtomicInteger();

    private final AtomicBoolean isClone = new AtomicBoolean();

    /** Peers with an incompatible protocol version, each of which is logged once. */
    private final Set<NodeId> incompatible = ConcurrentHashMap.newKeySet();

    /** The connections whose peers have been authenticated. */
    private final Map<Channel, PeerChain> authenticated = new ConcurrentHashMap<>();

    private record PeerChain(List<X509Certificate> certificates, boolean isServer) {}

    private final boolean epoll;
    private volatile PeerTls tls;
    private volatile Map<NodeId, Peer> addressBook = Map.of();

    PeerLinkDependencies(
            EventLoopGroup group,
            @Nullable ControlPlaneEventLoops threads,
            Timers timers,
            TransportLimits limits,
            TransportMeters meters,
            TransportIdentity identity) {
        this.group = group;
        this.dataLoops = StreamSupport.stream(group.spliterator(), false)
                .map(EventLoop.class::cast)
                .toList();
        this.threads = threads;
        this.timers = timers;
        this.limits = limits;
        this.meters = meters;
        this.tls = new PeerTls(identity, timers::now);
        this.epoll = epoll(group);
    }

    @SuppressWarnings("ReferenceEquality")
    boolean isControl(EventLoop loop) {
        return threads != null && threads.control() == loop;
    }

    @SuppressWarnings("ReferenceEquality")
    boolean isLog(EventLoop loop) {
        return threads != null && threads.log() == loop;
    }

    PeerTls tls() {
        return tls;
    }

    void identity(TransportIdentity identity) {
        tls = new PeerTls(identity, timers::now);
    }

    /** Returns the ID of the peer after the handshake. The connection is closed if the peer later loses this node's trust. */
    NodeId authenticate(Channel channel, boolean isServer) throws CertificateException {
        PeerChain chain = new PeerChain(
                PeerTls.chain(channel.pipeline().get(SslHandler.class).engine().getSession()), isServer);
        // The connection is registered before the check, so that a concurrent change of the trust cannot miss it.
        authenticated.put(channel, chain);
        channel.closeFuture().addListener(closed -> authenticated.remove(channel));
        return tls.peer(chain.certificates, isServer);
    }

    void closeUntrusted() {
        authenticated.forEach((channel, chain) -> {
            try {
                tls.peer(chain.certificates, chain.isServer);
            } catch (CertificateException untrusted) {
                LOG.debug("closing the connection with {}: {}", channel.remoteAddress(), untrusted.getMessage());
                channel.close();
            }
        });
    }

    Map<NodeId, Peer> addressBook() {
        return addressBook;
    }

    void addressBook(Map<NodeId, Peer> next) {
        addressBook = Map.copyOf(next);
    }

    @Nullable
    Peer peer(NodeId node) {
        return addressBook.get(node);
    }

    boolean isClone() {
        return isClone.get();
    }

    /** Keeps this process out of the cluster for good, so that it does not step in when the original restarts. */
    void markAsClone(Peer witness) {
        if (isClone.compareAndSet(false, true)) {
            LOG.warn(
                    "this machine is a clone: {} is connected to another running node with this node's identity; "
                            + "this node stays out of the cluster, and \"xmpp cluster status\" says what to do",
                    witness);
            onClone.run();
        }
    }

    /** Logs once that a member has an incompatible protocol version. */
    void incompatible(Peer peer, int version) {
        if (incompatible.add(peer.node())) {
            LOG.warn("{}: {}", peer, FrameWireFormat.incompatibleMessage(version));
        }
    }

    boolean isIncompatible(Peer peer) {
        return incompatible.contains(peer.node());
    }

    /** Notes that a member has a compatible protocol version. */
    void markCompatible(Peer peer) {
        if (!incompatible.isEmpty()) {
            incompatible.remove(peer.node());
        }
    }

    Class<? extends SocketChannel> socketType() {
        return socketType(group);
    }

    static boolean epoll(EventLoopGroup group) {
        return group instanceof IoEventLoopGroup io && io.isIoType(EpollIoHandler.class);
    }

    static Class<? extends SocketChannel> socketType(EventLoopGroup group) {
        return epoll(group) ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    Class<? extends ServerChannel> serverType() {
        return epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    /**
     * Enables TCP keep-alive, so that the kernel closes a connection whose network path is dead or that the peer
     * dropped during a partition. Such a connection would otherwise stay open for minutes or hours. During that time
     * this node could not {@linkplain PeerConnections#indicateProcessExit detect a crash} of the peer, because it
     * infers a crash only when all connections to the peer have closed.
     */
    void enableKeepAlive(ChannelConfig config) {
        config.setOption(ChannelOption.SO_KEEPALIVE, true);
        if (epoll) {
            config.setOption(EpollChannelOption.TCP_KEEPIDLE, 1);
            config.setOption(EpollChannelOption.TCP_KEEPINTVL, 1);
            config.setOption(
                    EpollChannelOption.TCP_USER_TIMEOUT, (int) limits.silence().toMillis());
        } else {
            config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), 1);
            config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), 1);
        }
    }
}
