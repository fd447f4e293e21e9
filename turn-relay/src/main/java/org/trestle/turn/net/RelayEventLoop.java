package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.IoEventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.handler.codec.DecoderException;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.io.AcceptBackoff;
import org.trestle.base.io.AcceptBackoffHandler;
import org.trestle.turn.relay.CrossLoopRequestForwarder;
import org.trestle.turn.relay.Relay;

/**
 * One event loop of the relay and all state that belongs to it. Except for the getters, methods must be called only on
 * that loop.
 */
final class RelayEventLoop {

    private static final Logger LOG = LoggerFactory.getLogger(RelayEventLoop.class);
    private static final AttributeKey<TransportAddress> COUNTED = AttributeKey.valueOf(RelayEventLoop.class, "counted");

    /** The maximum number of messages from other event loops that may be queued for this one. */
    private static final int MAX_FORWARDED_MESSAGES = 1_024;

    private final AtomicInteger forwardedMessages = new AtomicInteger();
    private final IoEventLoop executor;
    private final NetSettings settings;
    private final RelayConnectionLimiter connections;
    private final RelayFileBudget files;
    private final NetCounters counters = new NetCounters();
    private final DatagramBatcher datagrams;
    private final Relay relay;
    private final long secret;
    private final DeadlineQueue<Channel> handshakes;
    private final DeadlineQueue<TcpClientTransport> unauthenticated;
    private final DeadlineQueue<DtlsClientTransport> dtlsHandshakes;
    private final DeadlineQueue<DtlsClientTransport> dtlsUnauthenticated;
    private final RecentlyAcceptedConnections<Channel> recentStreams;
    private final RecentlyAcceptedConnections<DtlsClientTransport> recentDtls;
    private final ConnectionBufferBudget buffers;
    private final EpollRelaySockets sockets;
    private final Map<InetSocketAddress, UdpClientListener> udp = new HashMap<>();
    private final Map<InetSocketAddress, Channel> listeners = new HashMap<>();
    private @Nullable TurnTls tls;

    RelayEventLoop(int index, IoEventLoop executor, NetSettings settings, Shared shared) {
        this.executor = executor;
        this.settings = settings;
        this.connections = shared.connections();
        this.files = shared.files();
        this.secret = shared.random().nextLong();
        this.datagrams = new DatagramBatcher(executor, counters);
        this.sockets = new EpollRelaySockets(datagrams, settings, files);
        this.relay = new Relay(
                index, shared.dependencyFactory().of(index, sockets, shared.neighbours(), executor), shared.random());
        sockets.setRelay(relay);
        this.handshakes =
                new DeadlineQueue<>(TimeUnit.SECONDS.toNanos(settings.limits().handshakeSeconds()));
        this.unauthenticated =
                new DeadlineQueue<>(TimeUnit.SECONDS.toNanos(settings.limits().unauthenticatedSeconds()));
        this.dtlsHandshakes = new DeadlineQueue<>(handshakes.nanos());
        this.dtlsUnauthenticated = new DeadlineQueue<>(unauthenticated.nanos());
        NetLimits limits = settings.limits();
        this.recentStreams = new RecentlyAcceptedConnections<>(limits.maxUnauthenticated() / settings.loops());
        this.recentDtls = new RecentlyAcceptedConnections<>(limits.maxUnauthenticated() / settings.loops() / 4);
        this.buffers = new ConnectionBufferBudget(
                limits.bufferBytes() / settings.loops(), limits.writeBufferBytes(), counters);
        executor.scheduleAtFixedRate(this::tickSafely, 1, 1, TimeUnit.SECONDS);
    }

    /** The objects that all event loops of a relay share. */
    record Shared(
            RelayConnectionLimiter connections,
            RelayFileBudget files,
            RelayServer.DependencyFactory dependencyFactory,
            CrossLoopRequestForwarder neighbours,
            SecureRandom random) {}

    IoEventLoop executor() {
        return executor;
    }

    NetLimits limits() {
        return settings.limits();
    }

    NetCounters counters() {
        return counters;
    }

    long bufferedBytes() {
        return buffers.used();
    }

    DatagramBatcher datagrams() {
        return datagrams;
    }

    Relay relay() {
        return relay;
    }

    @Nullable
    TurnTls tls() {
        return tls;
    }

    void tls(@Nullable TurnTls current) {
        tls = current;
    }

    /**
     * Opens this event loop's socket on a UDP port and returns the bound address. All event loops listen on the same
     * port (SO_REUSEPORT).
     */
    InetSocketAddress listenUdp(InetSocketAddress address) throws IOException {
        UdpClientListener clients = new UdpClientListener(
                datagrams,
                relay,
                address,
                new UdpSocket.Options(true, false, true, false, settings.socketBuffer()),
                secret);
        clients.dtls(new DtlsListener(this, clients, secret));
        udp.put(clients.localAddress(), clients);
        return clients.localAddress();
    }

    /**
     * Opens this event loop's socket on a TCP port and returns the bound address. All event loops listen on the same
     * port (SO_REUSEPORT).
     */
    InetSocketAddress listenTcp(InetSocketAddress address) throws IOException {
        boolean ipv6 = address.getAddress() instanceof Inet6Address;
        EpollServerSocketChannel channel = SocketCreation.checked(
                () -> new EpollServerSocketChannel(ipv6 ? SocketProtocolFamily.INET6 : SocketProtocolFamily.INET));
        channel.config().setReuseAddress(true);
        channel.config().setReusePort(true);
        channel.pipeline()
                .addLast(
                        new AcceptBackoffHandler(
                                new AcceptBackoff(LoggerFactory.getLogger(RelayServer.class), "connections"), () -> {}),
                        new ClientAcceptor(this));
        ((EventLoop) executor).register(channel);
        Throwable cause = channel.bind(address).cause();
        if (cause != null) {
            channel.close();
            throw cause instanceof IOException io ? io : new IOException(cause);
        }
        listeners.put(channel.localAddress(), channel);
        return channel.localAddress();
    }

    /**
     * Closes a listening port. Established TCP connections remain open. Closing a UDP port makes its clients
     * unreachable, so their allocations end.
     *
     * @return the number of allocations that ended
     */
    int close(NetSettings.Listener listener, String reason) {
        if (listener.kind() == NetSettings.Kind.TCP) {
            Channel channel = listeners.remove(listener.address());
            if (channel != null) {
                channel.close();
            }
            return 0;
        }
        int ended = relay.endDatagramsTo(TransportAddress.of(listener.address()), reason);
        UdpClientListener clients = udp.remove(listener.address());
        if (clients != null) {
            clients.close();
        }
        return ended;
    }

    /** Sets the addresses on which new relayed ports are bound and those that are advertised to clients. */
    void setAddresses(RelayServer.Addresses addresses) {
        sockets.setBindAddresses(addresses.ipv4(), addresses.ipv6());
        relay.advertise(addresses.advertisedIpv4(), addresses.advertisedIpv6());
    }

    /** Serves a newly accepted connection. */
    void accepted(Channel channel) {
        InetSocketAddress remote = (InetSocketAddress) channel.remoteAddress();
        InetSocketAddress local = (InetSocketAddress) channel.localAddress();
        if (remote == null || local == null) {
            channel.close();
            return;
        }
        boolean proxied = settings.proxies().test(remote.getAddress());
        serve(channel, TransportAddress.of(remote), TransportAddress.of(local), proxied, false);
    }

    /**
     * Serves a connection that was accepted on a port shared with other protocols, such as HTTPS. {@code info} supplies
     * the client's address.
     */
    void adopted(Channel channel, RelayServer.AdoptedConnection info) {
        serve(channel, TransportAddress.of(info.client()), TransportAddress.of(info.server()), false, info.encrypted());
    }

    private void serve(
            Channel channel, TransportAddress client, TransportAddress server, boolean proxied, boolean encrypted) {
        NetCounters.Count refused = connections.acquire(client);
        if (refused == null && !files.tryAcquireForClient()) {
            connections.release(client);
            refused = NetCounters.Count.REFUSED_FILES;
        }
        if (refused != null) {
            counters.add(refused, 1);
            channel.close();
            return;
        }
        counters.add(NetCounters.Count.CONNECTIONS_ACCEPTED, 1);
        counters.add(NetCounters.Count.CONNECTIONS_NOW, 1);
        channel.attr(COUNTED).set(client);
        channel.config().setOption(ChannelOption.TCP_NODELAY, true);
        int bound = limits().writeBufferBytes();
        channel.config().setWriteBufferWaterMark(new WriteBufferWaterMark(bound / 2, bound));
        handshakes.start(channel, System.nanoTime());
        channel.closeFuture().addListener(closed -> closed(channel));
        buffers.watch(channel);
        channel.pipeline().addLast(new TurnProtocolDetector(this, client, server, proxied, encrypted));
        Channel oldest = channel.isOpen() ? recentStreams.add(channel) : null;
        if (oldest != null) {
            TurnStreamDecoder stream = oldest.pipeline().get(TurnStreamDecoder.class);
            if (stream == null || !stream.leg().isRetained()) {
                counters.add(NetCounters.Count.DISPLACED, 1);
                oldest.close();
            }
        }
    }

    private void closed(Channel channel) {
        handshakes.stop(channel);
        recentStreams.remove(channel);
        TurnStreamDecoder client = channel.pipeline().get(TurnStreamDecoder.class);
        if (client != null) {
            unauthenticated.stop(client.leg());
        }
        TransportAddress counted = channel.attr(COUNTED).getAndSet(null);
        if (counted != null) {
            connections.release(counted);
            files.release();
            counters.add(NetCounters.Count.CONNECTIONS_NOW, -1);
        }
    }

    /**
     * Admits a DTLS client and counts it against the connection limits. Returns null on success. If a limit is reached,
     * it returns the statistics counter that names that limit.
     */
    NetCounters.@Nullable Count admitDtls(TransportAddress client) {
        NetCounters.Count refused = connections.acquire(client);
        if (refused == null) {
            counters.add(NetCounters.Count.CONNECTIONS_ACCEPTED, 1);
            counters.add(NetCounters.Count.CONNECTIONS_NOW, 1);
        }
        return refused;
    }

    void handshakeBegins(DtlsClientTransport leg) {
        dtlsHandshakes.start(leg, System.nanoTime());
        DtlsClientTransport oldest = recentDtls.add(leg);
        if (oldest != null && !oldest.isRetained()) {
            counters.add(NetCounters.Count.DISPLACED, 1);
            oldest.close();
        }
    }

    /**
     * Starts the timeout within which a DTLS client must create an allocation. Called when the client completes its
     * handshake, and again when its allocation ends.
     */
    void established(DtlsClientTransport leg) {
        dtlsHandshakes.stop(leg);
        dtlsUnauthenticated.start(leg, System.nanoTime());
    }

    void ended(DtlsClientTransport leg) {
        recentDtls.remove(leg);
        dtlsHandshakes.stop(leg);
        dtlsUnauthenticated.stop(leg);
        connections.release(leg.fiveTuple().client());
        counters.add(NetCounters.Count.CONNECTIONS_NOW, -1);
    }

    /**
     * Moves a proxied connection from the per-address connection count of the proxy ({@code from}) to that of the real
     * client ({@code to}), as named in the PROXY header. Returns false if the client already has too many connections.
     */
    boolean moved(Channel channel, TransportAddress from, TransportAddress to) {
        if (!connections.move(from, to)) {
            return false;
        }
        channel.attr(COUNTED).set(to);
        return true;
    }

    /** Starts the timeout within which the client must create an allocation. */
    void unauthenticated(TcpClientTransport leg) {
        unauthenticated.start(leg, System.nanoTime());
    }

    /**
     * Reserves queue space for a message from another event loop. If this returns false, the message is dropped, as it
     * could be on the network. Thread-safe.
     */
    boolean tryReserveForwardSlot() {
        if (forwardedMessages.incrementAndGet() <= MAX_FORWARDED_MESSAGES) {
            return true;
        }
        forwardedMessages.decrementAndGet();
        return false;
    }

    /** Releases the queue space of a message from another event loop. */
    void releaseForwardSlot() {
        forwardedMessages.decrementAndGet();
    }

    /** Closes a connection after an error. Other connections are unaffected. */
    static void failed(Channel channel, Throwable cause) {
        // Netty's decoder wraps a peer's TLS errors, which makes them look like internal errors.
        boolean causedByPeer = cause instanceof DecoderException && cause.getCause() instanceof SSLException;
        if (!causedByPeer && (cause instanceof RuntimeException || cause instanceof Error)) {
            LOG.error("connection={} closed after an unexpected failure", channel.id(), cause);
        } else {
            LOG.debug("connection={} closed: {}", channel.id(), cause.toString());
        }
        channel.close();
    }

    /**
     * Runs the periodic task that expires timeouts. An exception is passed to the thread's uncaught exception handler,
     * which raises an alarm on a cluster node. It must not propagate, because the executor would then silently cancel
     * the task and nothing would expire again.
     */
    private void tickSafely() {
        try {
            tick();
        } catch (RuntimeException failure) {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
        }
    }

    private void tick() {
        buffers.refresh();
        relay.tick();
        long now = System.nanoTime();
        for (Channel channel : handshakes.expired(now)) {
            if (channel.isActive() && channel.pipeline().get(TurnProtocolDetector.class) != null) {
                counters.add(NetCounters.Count.HANDSHAKE_TOO_SLOW, 1);
                channel.close();
            }
        }
        tickDtls(now);
        for (TcpClientTransport leg : unauthenticated.expired(now)) {
            if (!leg.isRetained()) {
                counters.add(NetCounters.Count.UNAUTHENTICATED_TOO_LONG, 1);
                leg.close();
            }
        }
    }

    private void tickDtls(long now) {
        for (DtlsClientTransport leg : dtlsHandshakes.expired(now)) {
            counters.add(NetCounters.Count.HANDSHAKE_TOO_SLOW, 1);
            leg.close();
        }
        dtlsHandshakes.all().forEach(DtlsClientTransport::retransmit);
        for (DtlsClientTransport leg : dtlsUnauthenticated.expired(now)) {
            if (!leg.isRetained()) {
                counters.add(NetCounters.Count.UNAUTHENTICATED_TOO_LONG, 1);
                leg.close();
            }
        }
    }

    /** Ends all allocations and closes all ports of this loop. */
    void close(String reason) {
        listeners.values().forEach(Channel::close);
        relay.close(reason);
        datagrams.sendAll();
        udp.values().forEach(UdpClientListener::close);
    }

    /** Returns an empty buffer for a message of {@code size} bytes, with headroom and room for padding. */
    static ByteBuf buffer(int size) {
        return PooledByteBufAllocator.DEFAULT
                .directBuffer(Relay.HEADROOM + size + 4)
                .setIndex(Relay.HEADROOM, Relay.HEADROOM);
    }

    /** Returns a copy, with headroom and room for padding, that can be passed to another event loop. */
    static ByteBuf copy(ByteBuf message) {
        return buffer(message.readableBytes()).writeBytes(message, message.readerIndex(), message.readableBytes());
    }
}
