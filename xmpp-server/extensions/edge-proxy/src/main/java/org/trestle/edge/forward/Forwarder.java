package org.trestle.edge.forward;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.net.AcceptFailureBackoff;
import org.trestle.net.EnumMetricCounters;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.ReopenableServerSocket;
import org.trestle.net.buffer.FairReader;

/**
 * Opens the ports of an edge: the tunnel port for the cluster's nodes, and the public ports for clients. The public
 * ports are closed while no node accepts clients or the edge is draining. A refused connection is the only signal that
 * makes every client and load balancer try the next address. Thread-safe.
 */
public final class Forwarder {
    private static final Logger log = LoggerFactory.getLogger(Forwarder.class);

    /**
     * The limits, in total and per address, for unauthenticated connections to the tunnel port, where the cluster's
     * nodes connect. They are high because a node opens one connection per forwarded client, and may open many at once.
     */
    private static final int MAX_PENDING_TUNNEL_CONNECTIONS = 10_000;

    private static final int MAX_PENDING_TUNNEL_CONNECTIONS_PER_ADDRESS = 2_000;

    /**
     * The minimum size of a read buffer, which is larger than most stanzas. A read that fills its buffer causes a
     * second system call, which would usually find nothing more to read.
     */
    private static final int MIN_READ_BYTES = 2048;

    private final EventLoopGroup group = NettyTransportSelector.group(1, "edge");
    private final EventLoop loop = group.next();
    private final ConnectionEventLogger journal = new ConnectionEventLogger();
    private final ForwarderSettings settings;
    private final NodeTunnels nodes;
    private final ReopenableServerSocket tunnelPort;
    private final Map<PublicPort, ReopenableServerSocket> publicPorts = new EnumMap<>(PublicPort.class);
    private final Set<PublicPort> failing = EnumSet.noneOf(PublicPort.class);
    private boolean accepting;
    private boolean federating;
    private volatile String reloadWarning = "";

    private Forwarder(ForwarderSettings settings, ClusterEnrollmentAuthorizer gate, EdgeTurnRelayOperations relay)
            throws SSLException {
        this.settings = settings;
        this.nodes = new NodeTunnels(loop, settings.profile().site(), gate, relay, this::updatePublicPorts);
        ListenerConnectionLimiter clients = new ListenerConnectionLimiter(
                settings.maxConnections(), settings.maxPendingPerAddress(), journal.admissions());
        QueuedDataBudget budget = new QueuedDataBudget(
                settings.maxQueuedBytes(), () -> journal.count(ConnectionEventLogger.Outcome.SHED));
        PendingClient.Dependencies forClients =
                new PendingClient.Dependencies(settings, clients, nodes, relay, budget, journal);
        for (PublicPort port : PublicPort.values()) {
            int number = settings.profile().port(port);
            if (number != 0) {
                publicPorts.put(port, listener(new InetSocketAddress(settings.outer(), number), channel -> {
                    channel.config().setAllowHalfClosure(true);
                    PendingClient.accept(forClients, channel, port);
                }));
            }
        }
        ControlLinkHandler.Dependencies forNodes = new ControlLinkHandler.Dependencies(
                settings.identity().serverContext(),
                settings.currentProfile(),
                gate,
                nodes,
                new OutboundTunnels(loop, settings, nodes, budget),
                relay,
                journal,
                request -> journal.report(
                        clients.connections(),
                        relay.state(),
                        request.withLog() ? settings.logLines().get() : List.of(),
                        reloadWarning));
        ListenerConnectionLimiter tunnels = new ListenerConnectionLimiter(
                MAX_PENDING_TUNNEL_CONNECTIONS,
                MAX_PENDING_TUNNEL_CONNECTIONS_PER_ADDRESS,
                new EnumMetricCounters<>(ListenerConnectionLimiter.Event.class));
        this.tunnelPort =
                listener(settings.tunnel(), channel -> TunnelConnectionClassifier.accept(channel, tunnels, forNodes));
    }

    /** Sets the {@link EdgeStatusReport#reloadWarning}. Thread-safe. */
    public void reportReload(String warning) {
        reloadWarning = warning;
    }

    /**
     * Creates a forwarder and opens the tunnel port, to which the cluster's nodes connect. If that port cannot be
     * opened, the returned stage fails with an {@link IOException}.
     */
    public static CompletionStage<Forwarder> start(
            ForwarderSettings settings, ClusterEnrollmentAuthorizer gate, EdgeTurnRelayOperations relay)
            throws SSLException {
        Forwarder forwarder = new Forwarder(settings, gate, relay);
        long tickMillis = settings.profile().timeoutMillis() / NodeTunnels.TICKS_PER_TIMEOUT;
        forwarder.loop.scheduleWithFixedDelay(forwarder.nodes::tick, tickMillis, tickMillis, TimeUnit.MILLISECONDS);
        return forwarder
                .tunnelPort
                .listen(true)
                .thenApply(listening -> forwarder)
                .whenComplete((started, failure) -> {
                    if (failure != null) {
                        forwarder.close();
                    }
                });
    }

    /**
     * Closes the control links, because a node receives the profile only when it connects. The nodes reconnect, and
     * forwarded clients stay connected.
     */
    public void announceProfile() {
        if (!group.isShuttingDown()) {
            loop.execute(nodes::closeControlLinks);
        }
    }

    private ReopenableServerSocket listener(InetSocketAddress address, Consumer<SocketChannel> accept) {
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(group)
                .channel(NettyTransportSelector.serverChannel(group))
                .option(ChannelOption.SO_BACKLOG, AcceptFailureBackoff.BACKLOG)
                .option(ChannelOption.RECVBUF_ALLOCATOR, AcceptFailureBackoff.batches())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new AdaptiveRecvByteBufAllocator(
                                MIN_READ_BYTES, MIN_READ_BYTES, ForwardingHandler.BUFFER_BYTES))
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel listening) {
                        listening
                                .pipeline()
                                .addLast(
                                        new AcceptFailureBackoff(journal.admissions()), new DeferredChannelRegistrar());
                    }
                })
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        FairReader.install(channel);
                        accept.accept(channel);
                    }
                });
        return new ReopenableServerSocket(bootstrap, address);
    }

    /**
     * Opens the client-facing ports if the edge currently accepts clients, and closes them otherwise. This method also
     * runs periodically, to retry any port that could not be opened.
     */
    private void updatePublicPorts() {
        boolean wanted = nodes.acceptsClients();
        if (wanted == accepting && federating == nodes.policy().federating() && failing.isEmpty()) {
            return;
        }
        federating = nodes.policy().federating();
        if (wanted != accepting) {
            accepting = wanted;
            if (wanted) {
                log.info("accepting clients on {}", NetUtil.toAddressString(settings.outer()));
            } else {
                log.warn(
                        "refusing new clients: {}",
                        nodes.policy().draining() ? "this edge is draining" : "no connected node accepts clients");
            }
        }
        publicPorts.forEach((port, listener) -> listener.listen(wanted && (federating || port != PublicPort.SERVER))
                .whenComplete((done, failure) -> {
                    if (failure == null) {
                        failing.remove(port);
                    } else if (failing.add(port)) {
                        log.error(
                                "cannot listen on port {} (trestle.edge.{}): {}; will retry",
                                listener.address().getPort(),
                                port.label(),
                                FailureCauses.describe(failure));
                    }
                }));
    }

    /**
     * Closes all ports, and closes the client connections with a TCP reset so that the clients resume their sessions
     * through another edge at once.
     */
    public CompletionStage<Void> close() {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        if (!group.isShuttingDown()) {
            loop.execute(() -> {
                publicPorts.values().forEach(ReopenableServerSocket::close);
                tunnelPort.close();
                accepting = false;
                nodes.close();
                group.shutdownGracefully(0, 5, TimeUnit.SECONDS);
            });
        }
        group.terminationFuture().addListener(terminated -> closed.complete(null));
        return closed;
    }
}
