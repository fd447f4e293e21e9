package org.trestle.net.port;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.net.AcceptFailureBackoff;
import org.trestle.net.EnumMetricCounters;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.ProxyProtocol;

/** A listening socket that several services share. Thread-safe. */
public final class SharedPort {
    private final @Nullable Channel socket;
    private final Initializer initializer;
    private final State portState;
    private final ChannelGroup undecided;

    /**
     * The settings of a port that several protocols share.
     *
     * @param services the services on the port; the first one is the default for TLS clients that indicate no service
     * @param option the configuration option that sets the port, for error messages
     * @param proxies determines which peers send a PROXY protocol header
     * @param buffers the memory limits for the buffers of the port's connections
     */
    public record Settings(
            List<SharedPortProtocol> services,
            String option,
            ProxyProtocol proxies,
            ProtocolDetectionLimits limits,
            ConnectionResourceBudgets buffers) {}

    /** The state that all connections of the port share. */
    record State(
            SharedPortProtocolSelector services,
            ProxyProtocol proxies,
            ProtocolDetectionLimits limits,
            ListenerConnectionLimiter admission,
            EnumMetricCounters<ListenerConnectionLimiter.Event> arrivals,
            PortCounters counters) {}

    private SharedPort(@Nullable Channel socket, Initializer initializer) {
        this.socket = socket;
        this.initializer = initializer;
        this.portState = initializer.portState;
        this.undecided = initializer.open;
    }

    /** Creates a port that does not listen, and receives its connections through {@link #adopt}. */
    public static SharedPort withoutSocket(Settings settings) {
        return new SharedPort(null, new Initializer(settings));
    }

    /**
     * Serves a connection that this port did not accept itself, such as one that is tunneled from an edge proxy. Must
     * be called on the connection's event loop, while the connection is open. A PROXY protocol header is accepted only
     * on a connection that is not tunneled.
     */
    public void adopt(Channel channel, ConnectionPeer peer) {
        initializer.enter(channel, peer);
    }

    /**
     * Starts listening.
     *
     * @param group the event loops of the XMPP streams, so that XMPP connections need not move
     * @param address the listening address; port 0 selects a free port
     * @return a stage that fails with a descriptive {@link IOException} if binding fails
     */
    public static CompletionStage<SharedPort> open(EventLoopGroup group, InetSocketAddress address, Settings settings) {
        Initializer initializer = new Initializer(settings);
        ChannelFuture bound = new ServerBootstrap()
                .group(group)
                .channel(NettyTransportSelector.serverChannel(group))
                .option(ChannelOption.SO_BACKLOG, AcceptFailureBackoff.BACKLOG)
                .option(ChannelOption.RECVBUF_ALLOCATOR, AcceptFailureBackoff.batches())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .handler(new AcceptFailureBackoff(initializer.portState.arrivals()))
                .childHandler(initializer)
                .bind(address);
        CompletableFuture<SharedPort> listening = new CompletableFuture<>();
        bound.addListener(done -> {
            if (done.isSuccess()) {
                listening.complete(new SharedPort(bound.channel(), initializer));
            } else {
                listening.completeExceptionally(new IOException(
                        "cannot listen on " + address.getAddress().getHostAddress() + " port " + address.getPort()
                                + ": " + done.cause().getMessage() + "; stop the program that uses this port, or set "
                                + settings.option(),
                        done.cause()));
            }
        });
        return listening;
    }

    /** Admits connections and starts protocol detection. */
    private static final class Initializer extends ChannelInitializer<Channel> {
        private final State portState;
        private final ChannelGroup open = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
        private final ConnectionResourceBudgets buffers;

        Initializer(Settings settings) {
            EnumMetricCounters<ListenerConnectionLimiter.Event> arrivals =
                    new EnumMetricCounters<>(ListenerConnectionLimiter.Event.class);
            ProtocolDetectionLimits limits = settings.limits();
            this.buffers = settings.buffers();
            this.portState = new State(
                    new SharedPortProtocolSelector(settings.services()),
                    settings.proxies(),
                    limits,
                    new ListenerConnectionLimiter(
                            limits.undecided(), limits.undecidedPerAddress(), arrivals, limits.gate()),
                    arrivals,
                    new PortCounters(settings.services()));
        }

        @Override
        protected void initChannel(Channel channel) {
            ConnectionPeer peer = ConnectionPeer.of(channel);
            if (peer.client().isUnresolved() || peer.server().isUnresolved()) {
                channel.close(); // The peer has already disconnected.
            } else {
                enter(channel, peer);
            }
        }

        void enter(Channel channel, ConnectionPeer peer) {
            PendingConnection connection = PendingConnection.of(channel, peer, portState);
            if (connection == null) {
                return;
            }
            ConnectionBufferLimiter guard = ConnectionBufferLimiter.install(channel, buffers);
            channel.pipeline().addLast(guard.watch(new ProtocolDetector(connection, false)));
            open.add(channel);
            if (portState.admission().closed()) {
                // Close this new connection, because the port has been closed. The thread that closed the port may not
                // have seen the connection yet.
                channel.close();
            }
        }
    }

    /** Returns the listening address. */
    public InetSocketAddress address() {
        return socket == null ? ConnectionPeer.UNKNOWN : (InetSocketAddress) socket.localAddress();
    }

    /** Returns the number of connections whose protocol has not been detected yet. */
    public int undecided() {
        return portState.admission().connections();
    }

    /** Returns the counters for the outcomes of connections. */
    public PortCounters counters() {
        return portState.counters();
    }

    /** Returns the counters for connections that were accepted, refused, or closed to make room for a new one. */
    public EnumMetricCounters<ListenerConnectionLimiter.Event> arrivals() {
        return portState.arrivals();
    }

    /**
     * Closes the port and the connections that are still in detection. Connections that a service has taken over stay
     * open.
     */
    public CompletionStage<Void> close() {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        Runnable closeConnections = () -> {
            portState.admission().close();
            undecided
                    .close(channel -> channel.pipeline().get(ProtocolDetector.class) != null)
                    .addListener(gone -> closed.complete(null));
        };
        if (socket == null) {
            closeConnections.run();
        } else {
            socket.close().addListener(done -> closeConnections.run());
        }
        return closed;
    }
}
