package org.trestle.server;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.store.Store;
import org.trestle.xmpp.component.ComponentFlusher;
import org.trestle.xmpp.component.Components;
import org.trestle.xmpp.component.ConnectorNote;
import org.trestle.xmpp.endpoint.FederationService;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.session.Sessions;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamRedirector;
import org.trestle.xmpp.stream.c2s.ClientPortListener;
import org.trestle.xmpp.stream.c2s.WebSocketBoshAcceptor;
import org.trestle.xmpp.stream.component.ComponentPortListener;
import org.trestle.xmpp.stream.transport.tcp.TcpXmppStreamAcceptor;

/**
 * The XMPP server of a node. It refuses connections while the node is fenced or draining; see {@link ConnectionAcceptanceSwitch}.
 */
public final class XmppServer {
    /** How long {@link #close} waits for peers to end their streams and for their directory entries to be removed. */
    public static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** The longest that {@link #transferSessions} takes. */
    public static final Duration TRANSFER_TIMEOUT = StreamDrainer.SHUTDOWN_TIMEOUT.plus(ComponentFlusher.TIMEOUT);

    private static final Logger LOG = LoggerFactory.getLogger(XmppServer.class);
    static final String STOPPING = "this node is being stopped; connect to another node";

    private final Cluster cluster;
    private final Timers timers;
    private final MeterRegistry registry;
    private final RoutingAndSessionWiring core;
    private final List<TcpXmppStreamAcceptor> clients = new CopyOnWriteArrayList<>();
    private final List<TcpXmppStreamAcceptor> components = new CopyOnWriteArrayList<>();
    // Serves the clients that connect to a port shared with other protocols.
    private final TcpXmppStreamAcceptor adopted;
    private final WebSocketBoshAcceptor web;
    // The meters that refer to this server. They are removed on close, so that the next server can register its own.
    private final List<Meter> meters = new CopyOnWriteArrayList<>();
    private final StreamMeters streams;
    private final ConnectionAcceptanceSwitch gate;
    private final @Nullable FederationService federation;
    private final ListenerRegistration serving;

    private XmppServer(RoutingAndSessionWiring.Dependencies dependencies, XmppSettings settings, EventLoopGroup loops) {
        this.cluster = dependencies.cluster();
        this.timers = dependencies.timers();
        this.registry = dependencies.registry();
        this.streams = new StreamMeters(registry);
        this.core = new RoutingAndSessionWiring(dependencies, loops::next);
        this.adopted = ClientPortListener.withoutPort(settings.client(), settings.clientTls(), core.clientHost());
        this.web = new WebSocketBoshAcceptor(loops, settings.client(), core.clientHost());
        Sessions sessions = core.sessions();
        int capacity = settings.limits().capacity().sessions();
        settings.client().gate().pending().borrow(() -> (long) capacity - sessions.size());
        streams.add("client", "shared", adopted.endpoint());
        streams.add("client", "web", web.endpoint());
        meters.add(
                Gauge.builder("xmpp.sessions", core.sessions(), Sessions::size).register(registry));
        meters.add(Gauge.builder("xmpp.sessions.guests", core.guestSessions(), GuestSessionCounter::size)
                .register(registry));
        meters.add(Gauge.builder("xmpp.sessions.replicas", core, RoutingAndSessionWiring::replicaCount)
                .register(registry));
        meters.add(Gauge.builder("xmpp.components", core.components(), Components::size)
                .register(registry));
        this.gate = new ConnectionAcceptanceSwitch(
                cluster,
                core.drainer(),
                new ConnectionAcceptanceSwitch.Listeners(clients, components, web),
                timers,
                new BackgroundTaskHealth("xmpp-ports", registry));
        core.drainer().onAcceptingChanged(gate::update);
        this.serving = cluster.onServing(this::serving);
        this.federation = settings.federation() == null
                ? null
                : settings.federation().create(core.federationHost(registry), loops);
        if (federation != null) {
            federation.start();
        }
    }

    /**
     * Builds the server and opens its ports.
     *
     * @param features new instances, in the order in which they are installed
     * @param loops the event loops for streams; see {@link org.trestle.net.NettyTransportSelector#group}
     * @param timers runs the periodic tasks, and must not block
     * @return fails with an {@link IOException} worded for the operator if a port cannot be opened; no port stays open
     *     in that case
     */
    public static CompletionStage<XmppServer> open(
            XmppSettings settings,
            List<Feature> features,
            Cluster cluster,
            Store store,
            SaslMechanisms mechanisms,
            Accounts accounts,
            CallBridges callBridges,
            EventLoopGroup loops,
            Timers timers,
            MeterRegistry registry) {
        XmppServer server = new XmppServer(
                new RoutingAndSessionWiring.Dependencies(
                        cluster,
                        store,
                        mechanisms,
                        accounts,
                        callBridges,
                        settings.domains(),
                        settings.limits(),
                        new FeatureContext.Product("Trestle", settings.version()),
                        timers,
                        registry,
                        settings.services(),
                        settings.logins(),
                        features),
                settings,
                loops);
        CompletableFuture<XmppServer> opened = new CompletableFuture<>();
        // Always bind the ports at startup, so that a port that is already in use makes the start fail. If the node
        // does not accept connections yet, the gate then closes the ports again at once.
        server.listen(settings, loops)
                .thenCompose(bound -> server.gate.update())
                .whenComplete((done, failed) -> {
                    if (failed == null) {
                        opened.complete(server);
                    } else {
                        server.close()
                                .whenComplete(
                                        (closed, ignored) -> opened.completeExceptionally(FailureCauses.cause(failed)));
                    }
                });
        return opened;
    }

    private CompletionStage<Void> listen(XmppSettings settings, EventLoopGroup loops) {
        CompletionStage<Void> clientPorts = openAll(
                settings.clients(),
                "clients",
                address -> ClientPortListener.open(
                                loops, address, settings.client(), settings.clientTls(), core.clientHost())
                        .thenAccept(listener -> {
                            clients.add(listener);
                            listening("client", listener);
                        }));
        return clientPorts.thenCompose(done -> openAll(
                settings.components(),
                "components",
                address -> ComponentPortListener.open(
                                loops, address, settings.component(), settings.componentTls(), core.components())
                        .thenAccept(listener -> {
                            components.add(listener);
                            listening("component", listener);
                        })));
    }

    private interface Opening {
        CompletionStage<Void> open(InetSocketAddress address);
    }

    /** Opens the ports one at a time, so that the first failure is the one reported. */
    private static CompletionStage<Void> openAll(List<InetSocketAddress> addresses, String peerKind, Opening opening) {
        CompletionStage<Void> all = CompletableFuture.completedFuture(null);
        for (InetSocketAddress address : addresses) {
            all = all.thenCompose(before -> opening.open(address)
                    .handle(describeFailure(address, peerKind))
                    .thenCompose(it -> it));
        }
        return all;
    }

    /** Opens or closes a port. If that fails, the result fails with an error message that is meant for the operator. */
    static CompletableFuture<Void> accept(TcpXmppStreamAcceptor port, String peerKind, boolean on) {
        return port.accept(on)
                .handle(describeFailure(port.address(), peerKind))
                .thenCompose(it -> it)
                .toCompletableFuture();
    }

    private static BiFunction<Void, Throwable, CompletionStage<Void>> describeFailure(
            InetSocketAddress address, String peerKind) {
        return (done, failed) -> failed == null
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(new IOException(
                        "cannot listen for " + peerKind + " on " + format(address) + ": "
                                + FailureCauses.cause(failed).getMessage()
                                + "; stop the program that uses this port, or configure another one",
                        FailureCauses.cause(failed)));
    }

    /** Formats an address, with brackets around an IPv6 address to separate it from the port (RFC 5952 6). */
    private static String format(InetSocketAddress address) {
        String host = address.getHostString();
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + address.getPort();
    }

    private void listening(String kind, TcpXmppStreamAcceptor listener) {
        LOG.info("listening for {}s on {}", kind, format(listener.address()));
        streams.add(kind, Integer.toString(listener.address().getPort()), listener.endpoint());
    }

    private void serving(boolean now) {
        gate.update();
        if (!now) {
            closeStreams(RoutingAndSessionWiring.fencedError(cluster));
        }
    }

    /**
     * Takes over a client connection that was accepted on a port shared with other protocols. For the connection
     * limits, all such connections count as if they had used one port; see {@link TcpXmppStreamAcceptor#adopt}. Must be called
     * on the connection's event loop, which must belong to this server.
     *
     * @return false if this node accepts no clients; the caller then closes the connection
     */
    public boolean adopt(Channel channel, ConnectionPeer peer) {
        boolean accepted = gate.acceptsClients();
        if (accepted) {
            adopted.adopt(channel, peer);
        }
        return accepted;
    }

    /** Returns whether new clients can connect. */
    public boolean isReady() {
        return gate.isReady();
    }

    /** Completes when the ports are open or closed as the node's state requires; fails if one cannot be opened. */
    public CompletionStage<Void> updatePorts() {
        return gate.update();
    }

    /** Returns the server-to-server service, or null if the settings have none. */
    public @Nullable FederationService federation() {
        return federation;
    }

    /** Returns the installed feature of this type. */
    public <F extends Feature> F feature(Class<F> type) {
        return core.features().installed(type);
    }

    /** Returns the handler of WebSocket and BOSH clients. */
    public WebSocketBoshAcceptor web() {
        return web;
    }

    private void closeStreams(StreamError error) {
        adopted.endpoint().closeStreams(error);
        web.endpoint().closeStreams(error);
        clients.forEach(listener -> listener.endpoint().closeStreams(error));
        components.forEach(listener -> listener.endpoint().closeStreams(error));
    }

    /**
     * Drains the clients and keeps the components. Clients that cannot resume on another node are redirected (RFC 6120
     * 4.9.3.19).
     *
     * @param host a name or an address, with its port if that is not 5222; null cancels the drain
     */
    public void drainClients(@Nullable String host) {
        core.drainer().drainClients(host);
    }

    /** Redirects the connected components to a host and port, and returns the number of those that are still connected. */
    public IntSupplier redirectComponents(String host) {
        return core.components().redirectAll(StreamRedirector.to(host));
    }

    /** Drains clients and components to other nodes, a few at a time; null cancels the drain. */
    public void drainNode(@Nullable RedirectTargets elsewhere) {
        core.drainer().drainNode(elsewhere);
    }

    /** Refuses new connections and moves the resumable sessions to other nodes, in preparation for closing. Never fails. */
    public CompletionStage<Void> transferSessions() {
        return core.drainer().transferForShutdown();
    }

    /** Returns the sessions and connections that still depend on this node during a drain. Thread-safe. */
    public DrainProgress remaining() {
        return core.remaining();
    }

    /** Returns the sessions and component connections of this node, in no particular order. Thread-safe. */
    public Stream<ConnectedPeerInfo> online() {
        return core.online();
    }

    /** Thread-safe. */
    public List<ConnectorNote> connectorNotes() {
        return core.components().notes().all();
    }

    /** Returns what waits on this node for its recipients. Only some of these backlogs are lasting. Thread-safe. */
    public Collection<RecipientBacklog> backlogs() {
        return core.backlogs().all();
    }

    /** Returns the call bridges whose active connection is on this node. Thread-safe. */
    public List<DomainJid> callBridges() {
        return core.activeLocalCallBridges();
    }

    /**
     * Sends an IQ request to a component that is connected to this node, with the component's parent domain as the
     * sender. Completes with the result or error stanza, and fails on a timeout. Thread-safe.
     */
    public CompletionStage<Iq> ask(DomainJid component, Element content) {
        return core.ask(component, content);
    }

    /** Returns whether a call bridge that has no connection may still continue its calls. Thread-safe. */
    public boolean mayReturn(String bridge) {
        return core.mayReturn(bridge);
    }

    /** Returns the addresses of the client ports. */
    List<InetSocketAddress> clients() {
        return clients.stream().map(TcpXmppStreamAcceptor::address).toList();
    }

    /** Returns the addresses of the component ports. */
    List<InetSocketAddress> components() {
        return components.stream().map(TcpXmppStreamAcceptor::address).toList();
    }

    /**
     * Closes the ports, ends all streams with {@code system-shutdown} and removes their directory entries. Completes
     * when that is done, or after {@link #CLOSE_TIMEOUT}. It is idempotent.
     */
    public CompletionStage<Void> close() {
        return close(false);
    }

    /**
     * Closes the server because the node is stopping. Resumable sessions lose only their connections and continue on
     * another node.
     */
    public CompletionStage<Void> closeWithNode() {
        return close(true);
    }

    private CompletionStage<Void> close(boolean nodeStopping) {
        serving.close();
        StreamError error = StreamError.of(StreamError.Condition.SYSTEM_SHUTDOWN, STOPPING);
        core.close(STOPPING, nodeStopping);
        List<CompletableFuture<Void>> closing = new ArrayList<>();
        closing.add(adopted.close(error).toCompletableFuture());
        closing.add(web.endpoint().close(error).toCompletableFuture());
        clients.forEach(listener -> closing.add(listener.close(error).toCompletableFuture()));
        components.forEach(listener -> closing.add(listener.close(error).toCompletableFuture()));
        CompletableFuture<Void> closed = new CompletableFuture<>();
        Timers.Timer limit = timers.after(CLOSE_TIMEOUT, () -> closed.complete(null));
        CompletableFuture.allOf(closing.toArray(CompletableFuture[]::new))
                .thenCompose(gone -> core.settled())
                .whenComplete((done, failed) -> closed.complete(null));
        // Federation closes last, because it sends the unavailable presence of the sessions that have just ended.
        return closed.thenCompose(done -> federation == null ? closed : federation.close())
                .whenComplete((done, failed) -> {
                    limit.cancel();
                    meters.forEach(registry::remove);
                    streams.close();
                    core.closeRouter(nodeStopping);
                });
    }

    RoutingAndSessionWiring core() {
        return core;
    }
}
