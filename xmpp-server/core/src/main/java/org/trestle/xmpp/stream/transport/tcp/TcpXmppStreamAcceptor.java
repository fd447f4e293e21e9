package org.trestle.xmpp.stream.transport.tcp;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.loop.ConnectionPlacement;
import org.trestle.net.AcceptFailureBackoff;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.PlacingLoopGroup;
import org.trestle.net.ReopenableServerSocket;
import org.trestle.net.TlsRefusal;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.peer.ProxyProtocolHandler;
import org.trestle.xmpp.stream.PerPortStreamRegistry;
import org.trestle.xmpp.stream.StreamCounters;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.StreamLimits;

/**
 * Serves client or component streams. {@code ClientPortListener} and {@code ComponentPortListener} create one for a port. A
 * server without a port serves the connections that another port passes to {@link #adopt}.
 */
public final class TcpXmppStreamAcceptor {
    /** An SSL engine requires a port along with the peer name. The value is never used. */
    private static final int XMPP_PORT = 5222;

    /** Builds the pipeline of an admitted connection for one kind of stream. */
    public interface Connections {
        StreamLifecycleHandler open(
                Connection connection,
                ListenerConnectionLimiter.Ticket ticket,
                TlsHandlerFactory tls,
                StreamCounters counters);

        /** Returns the load balancers that send a PROXY protocol header to this port. */
        ProxyProtocol proxies();

        /**
         * Returns the admission gate for client logins, or null for the component port, which only call bridges use.
         */
        default @Nullable ConcurrentHandshakeLimiter gate() {
            return null;
        }
    }

    /**
     * A connection that awaits admission.
     *
     * @param peer the peer, as reported by a trusted proxy if there is one
     * @param protocolDetected whether another port has already detected the protocol and set up TLS, if any
     */
    public record Connection(Channel channel, ConnectionPeer peer, boolean protocolDetected) {}

    private final @Nullable ReopenableServerSocket socket;
    private final Initializer initializer;

    private TcpXmppStreamAcceptor(@Nullable ReopenableServerSocket socket, Initializer initializer) {
        this.socket = socket;
        this.initializer = initializer;
    }

    /** Creates a server that receives connections only through {@link #adopt}. */
    public static TcpXmppStreamAcceptor withoutPort(
            StreamLimits limits, Supplier<SslContext> tls, Connections connections) {
        return new TcpXmppStreamAcceptor(null, new Initializer(limits, tls, connections));
    }

    /** Starts listening. The stage fails with the socket's {@link java.io.IOException} if binding fails. */
    public static CompletionStage<TcpXmppStreamAcceptor> listen(
            EventLoopGroup group,
            InetSocketAddress address,
            StreamLimits limits,
            Supplier<SslContext> tls,
            Connections connections) {
        Initializer initializer = new Initializer(limits, tls, connections);
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(group)
                .channel(NettyTransportSelector.serverChannel(group))
                .option(ChannelOption.SO_BACKLOG, AcceptFailureBackoff.BACKLOG)
                .option(ChannelOption.RECVBUF_ALLOCATOR, AcceptFailureBackoff.batches())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, limits.waterMark())
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel listening) {
                        listening.pipeline().addLast(new AcceptFailureBackoff(initializer.endpoint.arrivals()));
                        ConcurrentHandshakeLimiter gate = connections.gate();
                        if (gate != null) {
                            listening.pipeline().addLast(new OverloadRefusalHandler(gate, connections.proxies()));
                        }
                    }
                })
                .childHandler(initializer);
        if (connections.gate() == null) {
            bootstrap.childAttr(PlacingLoopGroup.WEIGHT, ConnectionPlacement.COMPONENT_WEIGHT);
        }
        ReopenableServerSocket socket = new ReopenableServerSocket(bootstrap, address);
        return socket.listen(true).thenApply(listening -> new TcpXmppStreamAcceptor(socket, initializer));
    }

    /** Opens or closes the port. Established connections are not affected. */
    public CompletionStage<Void> accept(boolean on) {
        return socket == null ? CompletableFuture.completedFuture(null) : socket.listen(on);
    }

    public boolean isListening() {
        return socket != null && socket.isListening();
    }

    /** Admits connections and builds their pipelines. */
    public static final class Initializer extends ChannelInitializer<Channel> {
        public final PerPortStreamRegistry endpoint;
        private final StreamLimits limits;
        private final Supplier<SslContext> tls;
        private final Connections connections;
        private final FirstByteRefusalHandler refusals = new FirstByteRefusalHandler();

        public Initializer(StreamLimits limits, Supplier<SslContext> tls, Connections connections) {
            this.endpoint = new PerPortStreamRegistry(
                    limits, Objects.requireNonNullElseGet(connections.gate(), ConcurrentHandshakeLimiter::unlimited));
            this.limits = limits;
            this.tls = tls;
            this.connections = connections;
        }

        @Override
        protected void initChannel(Channel channel) {
            ConnectionPeer socket = ConnectionPeer.of(channel);
            if (connections.proxies().isProxy(socket)) {
                awaitHeader(channel, socket);
            } else {
                // The peer is not a trusted load balancer, so this handler only rejects a PROXY protocol header. It
                // logs the rejection, which helps an operator who has forgotten to configure a load balancer as
                // trusted.
                channel.pipeline().addLast(proxyHandler(socket, same -> {}));
                enter(new Connection(channel, socket, false));
            }
        }

        private void awaitHeader(Channel channel, ConnectionPeer balancer) {
            ListenerConnectionLimiter.Ticket ticket = endpoint.admitProxy(balancer, channel::close);
            if (ticket == null) {
                channel.close();
                return;
            }
            channel.closeFuture().addListener(closed -> ticket.release());
            channel.pipeline().addLast(proxyHandler(balancer, client -> {
                ticket.release();
                enter(new Connection(channel, client, false));
            }));
        }

        private ProxyProtocolHandler proxyHandler(ConnectionPeer socket, Consumer<ConnectionPeer> onIdentified) {
            return new ProxyProtocolHandler(connections.proxies(), socket, limits.tlsHandshake(), onIdentified);
        }

        private void enter(Connection connection) {
            Channel channel = connection.channel();
            ListenerConnectionLimiter.Ticket ticket =
                    endpoint.admit(connection.peer(), () -> TlsRefusal.close(channel));
            if (ticket == null) {
                refuse(connection);
                return;
            }
            StreamLifecycleHandler stream =
                    connections.open(connection, ticket, domain -> handler(channel, domain), endpoint.counters());
            channel.closeFuture().addListener(closed -> endpoint.remove(stream));
            if (!endpoint.add(stream)) {
                // The port was closed concurrently, and the closing thread may have missed this connection.
                channel.close();
            }
        }

        private void refuse(Connection connection) {
            Channel channel = connection.channel();
            if (connections.gate() == null) {
                channel.close();
            } else if (connection.protocolDetected()) {
                channel.writeAndFlush(OverloadRefusalHandler.stream());
                channel.close();
            } else {
                refusals.refuse(channel);
            }
        }

        private SslHandler handler(Channel channel, @Nullable String domain) {
            SslContext context = tls.get();
            SslHandler handler = domain == null
                    ? context.newHandler(channel.alloc())
                    : context.newHandler(channel.alloc(), domain, XMPP_PORT);
            handler.setHandshakeTimeout(limits.tlsHandshake().toMillis(), TimeUnit.MILLISECONDS);
            return ConnectionBufferLimiter.install(channel, limits.buffers()).watch(handler);
        }
    }

    /** Returns the listening address. */
    public InetSocketAddress address() {
        return ConnectionPeer.internet(socket == null ? null : socket.address());
    }

    /** Returns the registry that admits, tracks and counts the streams of this server. */
    public PerPortStreamRegistry endpoint() {
        return initializer.endpoint;
    }

    /**
     * Takes over a connection that another port has accepted, and applies this server's limits. Must be called on the
     * connection's event loop. The pipeline may contain only the TLS handler and a handler that replays the bytes
     * already read.
     *
     * @param peer the peer, as reported by a trusted proxy if there is one
     */
    public void adopt(Channel channel, ConnectionPeer peer) {
        if (channel.isActive()) { // Ignore a closed channel: its stream would never get the close event.
            channel.config().setWriteBufferWaterMark(initializer.limits.waterMark());
            initializer.enter(new Connection(channel, peer, true));
        }
    }

    /** Closes the port and then all streams. Completes when the last connection has closed. */
    public CompletionStage<Void> close(StreamError error) {
        if (socket == null) {
            return endpoint().close(error);
        }
        return socket.close().thenCompose(closed -> endpoint().close(error));
    }
}
