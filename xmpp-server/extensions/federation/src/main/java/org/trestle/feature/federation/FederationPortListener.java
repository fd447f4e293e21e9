package org.trestle.feature.federation;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.budget.Principal;
import org.trestle.base.error.FailureCauses;
import org.trestle.feature.federation.connect.DialbackResponder;
import org.trestle.feature.federation.connect.EstablishedStream;
import org.trestle.feature.federation.connect.InboundNegotiation;
import org.trestle.feature.federation.link.OutboundLinks;
import org.trestle.feature.federation.policy.FederationLimit;
import org.trestle.feature.federation.session.FederationMeters.Event;
import org.trestle.feature.federation.session.S2sSessionDependencies;
import org.trestle.feature.federation.session.ServerSession;
import org.trestle.feature.federation.stream.ServerConnection;
import org.trestle.net.AcceptFailureBackoff;
import org.trestle.net.EnumMetricCounters;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.OptionalTlsDetector;
import org.trestle.net.ReopenableServerSocket;
import org.trestle.net.TlsRefusal;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.PeerLogLimiter;
import org.trestle.net.peer.ProxyProtocolHandler;
import org.trestle.xmpp.stream.StreamError;

/**
 * Listens on the server-to-server port, which accepts both STARTTLS and direct TLS. Also admits server connections that
 * arrive on other ports. Confined to the federation event loop.
 */
final class FederationPortListener {
    /** A registrable domain and its subdomains together may have 1/N of the inbound connections. */
    private static final int REGISTRABLE_DOMAIN_SHARE_DIVISOR = 8;

    private static final Logger LOG = LoggerFactory.getLogger(FederationPortListener.class);
    private static final int MAX_UNAUTHENTICATED_PER_ADDRESS = 32;
    private static final int MAX_REMEMBERED_REFUSALS = 50;
    private static final Duration PROXY_HEADER_TIMEOUT = Duration.ofSeconds(10);

    private final S2sSessionDependencies services;
    private final FederationSettings settings;
    private final OutboundLinks links;
    private final BackgroundTaskHealth monitor;
    private final List<ReopenableServerSocket> listeners = new ArrayList<>();
    private final EnumMetricCounters<ListenerConnectionLimiter.Event> arrivals =
            new EnumMetricCounters<>(ListenerConnectionLimiter.Event.class);
    private final PeerLogLimiter warnings = new PeerLogLimiter();
    private final Set<ServerConnection> negotiating = new HashSet<>();
    private final Map<String, String> refusals = BoundedMap.fifo(MAX_REMEMBERED_REFUSALS);
    private ListenerConnectionLimiter admission;
    private int admissionLimit;
    private boolean accepting;
    private @Nullable String failure;

    FederationPortListener(
            S2sSessionDependencies services,
            FederationSettings settings,
            OutboundLinks links,
            EventLoopGroup group,
            BackgroundTaskHealth monitor) {
        this.services = services;
        this.settings = settings;
        this.links = links;
        this.monitor = monitor;
        this.admissionLimit = services.policy().limit(FederationLimit.CONNECTIONS);
        this.admission = new ListenerConnectionLimiter(admissionLimit, MAX_UNAUTHENTICATED_PER_ADDRESS, arrivals);
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(services.loop())
                .channel(NettyTransportSelector.serverChannel(group))
                .option(ChannelOption.SO_BACKLOG, AcceptFailureBackoff.BACKLOG)
                .option(ChannelOption.RECVBUF_ALLOCATOR, AcceptFailureBackoff.batches())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel listening) {
                        listening.pipeline().addLast(new AcceptFailureBackoff(arrivals));
                    }
                })
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        identify(channel);
                    }
                });
        settings.addresses().forEach(address -> listeners.add(new ReopenableServerSocket(bootstrap, address)));
    }

    /** Opens or closes the port. The stage never fails; a port that cannot be opened is tried again by the next call. */
    CompletionStage<Void> accept(boolean on) {
        accepting = on;
        int limit = services.policy().limit(FederationLimit.CONNECTIONS);
        if (limit != admissionLimit) {
            admissionLimit = limit;
            admission = new ListenerConnectionLimiter(limit, MAX_UNAUTHENTICATED_PER_ADDRESS, arrivals);
        }
        if (!on) {
            List.copyOf(negotiating)
                    .forEach(each -> each.fail(
                            StreamError.Condition.SYSTEM_SHUTDOWN, "this node accepts no servers at the moment"));
        }
        if (failure == null && listeners.stream().allMatch(listener -> listener.isListening() == on)) {
            return CompletableFuture.completedFuture(null);
        }
        return monitor.watch(CompletableFuture.allOf(listeners.stream()
                        .map(listener -> listener.listen(on).toCompletableFuture())
                        .toArray(CompletableFuture[]::new)))
                .handleAsync(
                        (done, failed) -> {
                            failure = failed == null
                                    ? null
                                    : "cannot listen for servers on port "
                                            + settings.addresses().get(0).getPort() + ": "
                                            + FailureCauses.cause(failed).getMessage();
                            return null;
                        },
                        services::execute);
    }

    /** Admits a connection to the port, after the PROXY protocol header if it comes from a load balancer. */
    private void identify(Channel channel) {
        ConnectionPeer socket = ConnectionPeer.of(channel);
        if (!settings.proxies().isProxy(socket)) {
            admit(channel, socket);
            return;
        }
        ListenerConnectionLimiter.Ticket ticket = admission.admitProxy(socket, channel::close);
        if (ticket == null) {
            channel.close();
            return;
        }
        channel.closeFuture().addListener(closed -> ticket.release());
        channel.pipeline()
                .addLast(new ProxyProtocolHandler(settings.proxies(), socket, PROXY_HEADER_TIMEOUT, client -> {
                    ticket.release();
                    admit(channel, client);
                }));
    }

    /**
     * Starts the stream negotiation on a new connection, or closes the connection if this node accepts no servers or a
     * connection limit is reached. The pipeline must be empty or contain only a TLS handler.
     */
    void admit(Channel channel, ConnectionPeer peer) {
        ListenerConnectionLimiter.Ticket ticket =
                accepting && channel.isActive() ? admission.admit(peer, () -> TlsRefusal.close(channel)) : null;
        if (ticket == null) {
            channel.close();
            return;
        }
        ServerConnection connection = new ServerConnection(channel, peer, settings.buffers());
        negotiating.add(connection);
        channel.closeFuture().addListener(closed -> {
            negotiating.remove(connection);
            ticket.release();
        });
        if (connection.tlsSession() == null) {
            channel.pipeline()
                    .addLast(new OptionalTlsDetector(
                            () -> connection.watched(settings.tls().accept(null)), plain -> {}));
        }
        new InboundNegotiation(services.connections(), connection, new InboundNegotiation.Listener() {
                    @Override
                    public void established(EstablishedStream stream, DialbackResponder dialback) {
                        negotiating.remove(connection);
                        ticket.authenticated();
                        ticket.established();
                        serve(stream, dialback);
                    }

                    @Override
                    public void refused(String remote, String reason) {
                        recordRefusal(peer, remote, reason);
                    }
                })
                .start();
    }

    /**
     * Starts a session on an authenticated inbound stream. If the remote domain has reached its connection limit, its
     * oldest stream is closed, because that one is the most likely to be dead.
     */
    private void serve(EstablishedStream stream, DialbackResponder dialback) {
        String remote = stream.pair().remote();
        String parent = Principal.registrableDomain(remote);
        int perDomain = services.policy().limit(FederationLimit.CONNECTIONS_PER_DOMAIN);
        int withSubdomains = Math.max(
                perDomain, services.policy().limit(FederationLimit.CONNECTIONS) / REGISTRABLE_DOMAIN_SHARE_DIVISOR);
        if (!closeOldest(remote::equals, perDomain, remote)) {
            closeOldest(
                    domain -> domain.endsWith(parent)
                            && Principal.registrableDomain(domain).equals(parent),
                    withSubdomains,
                    parent);
        }
        refusals.remove(remote);
        services.meters().count(Event.ACCEPTED);
        new ServerSession(services, stream).accept(dialback, links::offer);
    }

    /** Closes the oldest inbound stream of the selected domains if they have reached the limit, and returns whether it did. */
    private boolean closeOldest(Predicate<String> domains, int limit, String name) {
        List<ServerSession> existing = services.sessions().stream()
                .filter(each -> (each.isOpen() || each.stream().connection().hasFinalInput())
                        && !each.stream().initiated()
                        && domains.test(each.stream().pair().remote()))
                .toList();
        if (existing.size() < limit) {
            return false;
        }
        existing.get(0)
                .close(StreamError.of(StreamError.Condition.RESOURCE_CONSTRAINT, "too many connections from " + name));
        return true;
    }

    private void recordRefusal(ConnectionPeer peer, String remote, String reason) {
        services.meters().count(Event.AUTHENTICATION_REFUSED);
        refusals.remove(remote);
        refusals.put(remote, reason);
        services.endpoints().logins().refused(peer.client(), remote, "server-refused", reason);
        if (warnings.allows(peer)) {
            LOG.info("refused the server at {} for {}: {}", peer, remote, reason);
        }
    }

    List<InetSocketAddress> addresses() {
        return listeners.stream()
                .filter(ReopenableServerSocket::isListening)
                .map(ReopenableServerSocket::address)
                .toList();
    }

    @Nullable
    String failure() {
        return failure;
    }

    Map<String, String> refusals() {
        return new LinkedHashMap<>(refusals);
    }
}
