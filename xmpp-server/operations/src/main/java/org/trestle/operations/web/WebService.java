package org.trestle.operations.web;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.web.api.AdminApi;
import org.trestle.admin.web.api.CommandRoute;
import org.trestle.admin.web.api.OpenApiRoute;
import org.trestle.admin.web.api.WebCommandExecutor;
import org.trestle.admin.web.login.AdminAuthenticator;
import org.trestle.admin.web.login.LoginRoute;
import org.trestle.admin.web.pages.BrowserFailoverHosts;
import org.trestle.admin.web.pages.PageFiles;
import org.trestle.admin.web.pages.PageRoute;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.hostmeta.HostMetaRoute;
import org.trestle.feature.reachability.admin.ProbeReportRoute;
import org.trestle.feature.turn.ClusterRelayRegistry;
import org.trestle.feature.turn.checks.RelayCheckRoute;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.PortTlsContextSupplier;
import org.trestle.net.ServerTls;
import org.trestle.net.SniKeyManager;
import org.trestle.net.TlsTicketKeys;
import org.trestle.net.admission.ConcurrentHandshakeLimiter;
import org.trestle.net.admission.PendingConnections;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.http.CorsRoute;
import org.trestle.net.http.HttpLimits;
import org.trestle.net.http.HttpMetricEvent;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpServer;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;
import org.trestle.net.port.SharedPortProtocol;
import org.trestle.operations.diagnostics.metrics.MetricsScraper;
import org.trestle.operations.xmpp.ClientReadiness;
import org.trestle.operations.xmpp.XmppConfig;
import org.trestle.operations.xmpp.XmppService;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.CommandCatalog;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.shell.ConsoleException;

/** The node's HTTPS server. It listens on its own port and on the port that it shares with XMPP and TURN. */
public final class WebService {
    private static final Logger log = LoggerFactory.getLogger(WebService.class);

    private final NodeConfig config;
    private final WebConfig web;
    private final EventLoopGroup loops;
    private final ConnectionResourceBudgets buffers;
    private final WebCommandExecutor commandExecutor;
    private final ConcurrentHandshakeLimiter gate;
    private final HttpServer server;
    private final HttpServer plain;
    private final List<SharedPortProtocol> protocols;
    private final List<SharedPort> ports = new ArrayList<>();
    private final Map<String, ServiceState> states = new ConcurrentHashMap<>();

    /**
     * The dependencies of the server.
     *
     * @param commands the console commands
     * @param otherApis the APIs for operators beside that of the commands
     * @param evidence accepts the reports of checks from outside
     * @param others the nodes to which browsers fail over
     * @param challenges answers ACME HTTP-01 challenges
     * @param routes the routes of the capabilities, such as uploads
     * @param protocols the protocols that share the HTTPS port, such as the SOCKS5 proxy
     */
    public record Dependencies(
            NodeConfig config,
            WebConfig web,
            EventLoopGroup loops,
            ConnectionResourceBudgets buffers,
            SniKeyManager keys,
            TlsTicketKeys tickets,
            MeterRegistry metrics,
            MetricsScraper scraper,
            Cluster cluster,
            ClientReadiness readiness,
            XmppService xmpp,
            XmppConfig.Limits limits,
            AdminAuthenticator administrators,
            CommandCatalog commands,
            List<AdminApi> otherApis,
            ClusterRelayRegistry relays,
            ProbeReportRoute evidence,

            BrowserFailoverHosts others,
            HttpRoute challenges,
            List<HttpRoute> routes,
            List<SharedPortProtocol> protocols,
            PageFiles pages,
            ConcurrentHandshakeLimiter gate) {}

    public WebService(Dependencies dependencies) throws ConsoleException {
        this.config = dependencies.config();
        this.web = dependencies.web();
        this.loops = dependencies.loops();
        this.buffers = dependencies.buffers();
        this.gate = dependencies.gate();
        this.protocols = dependencies.protocols();
        this.commandExecutor = new WebCommandExecutor(config.console());
        this.server = new HttpServer(new HttpServer.Settings(
                routes(dependencies, commandExecutor),
                tls(dependencies, dependencies.keys()),
                web.httpProxies(),
                HttpLimits.DEFAULT.withUnauthenticatedPerAddress(PendingConnections.shareOfTotal(
                        dependencies.limits().unauthenticatedPerAddress(),
                        buffers.httpConnections().limit()))));
        this.plain = new HttpServer(new HttpServer.Settings(
                List.of(
                        dependencies.challenges(),
                        new HttpsRedirectRoute(_ -> config.node().webPort())),
                server::tls,
                web.httpProxies(),
                HttpLimits.DEFAULT));
        registerMetrics(dependencies.metrics());
    }

    /** Returns all routes. The first route that matches a path handles the request. */
    private static List<HttpRoute> routes(Dependencies dependencies, WebCommandExecutor commandExecutor) {
        WebConfig web = dependencies.web();
        List<HttpRoute> all = new ArrayList<>();
        all.add(new HealthRoute(
                dependencies.readiness()::refusal,
                () -> dependencies.cluster().status().clustered()));
        all.add(new MetricsRoute(
                dependencies.cluster(),
                dependencies.scraper(),
                client -> web.monitors().stream().anyMatch(network -> network.contains(client)),
                dependencies.administrators()));
        all.add(new UnknownStateRoute(dependencies.cluster(), dependencies.routes()));
        all.addAll(guestRoutes(dependencies));
        all.addAll(List.of(
                new LoginRoute(dependencies.administrators()),
                new OpenApiRoute(dependencies.commands(), json -> {
                    for (AdminApi api : dependencies.otherApis()) {
                        api.openApiPaths().write(json);
                    }
                }),
                new CommandRoute(dependencies.commands(), dependencies.administrators(), commandExecutor)));
        dependencies.otherApis().forEach(api -> all.add(api.route().apply(commandExecutor)));
        all.addAll(List.of(
                new RelayCheckRoute(
                        dependencies.relays(),
                        dependencies.administrators(),
                        web.openRelayCheck(),
                        dependencies.evidence()::isOutside),
                dependencies.evidence(),
                new PageRoute(dependencies.pages(), dependencies.commands(), dependencies.others())));
        return all;
    }

    /** Returns the routes that are also served to the internet through the edges. */
    static List<HttpRoute> guestRoutes(Dependencies dependencies) {
        WebConfig web = dependencies.web();
        XmppConfig.Limits limits = dependencies.limits();
        List<HttpRoute> all = new ArrayList<>(List.of(
                new CorsRoute(new HostMetaRoute(), web.origins()),
                new CorsRoute(
                        new XmppWebSocketRoute(dependencies.xmpp()::web, limits.unauthenticated(), limits.stanza()),
                        web.origins()),
                new CorsRoute(
                        new BoshRoute(dependencies.xmpp()::web, limits.unauthenticated(), limits.stanza()),
                        web.origins()),
                dependencies.challenges(),
                dependencies.evidence().identityRoute(),
                dependencies.evidence().probeRoute()));
        all.addAll(dependencies.routes());
        return all;
    }

    static Supplier<SslContext> tls(Dependencies dependencies, SniKeyManager keys) throws ConsoleException {
        try {
            return new PortTlsContextSupplier(
                    keys,
                    dependencies.config().tlsProvider(),
                    // HTTPS has neither client certificates nor channel binding, so a ticket is valid on every node.
                    provider -> dependencies
                            .tickets()
                            .install(ServerTls.context(keys, List.of(), provider, HttpServer.ALPN), () -> "https"));
        } catch (SSLException unusable) {
            throw new ConsoleException(
                    "cannot initialize TLS: " + unusable.getMessage() + " (trestle.tls.provider)", unusable);
        }
    }

    private void registerMetrics(MeterRegistry registry) {
        Gauge.builder("web.connections", server, HttpServer::connections).register(registry);
        Gauge.builder("web.unanswered", server, HttpServer::unanswered).register(registry);
        Gauge.builder("web.contents", server, HttpServer::contents)
                .baseUnit("bytes")
                .register(registry);
        FunctionCounter.builder(
                        "web.events",
                        server,
                        from -> from.arrivals().total(ListenerConnectionLimiter.Event.REFUSED_PER_ADDRESS))
                .tag("event", "refused-per-address")
                .register(registry);
        for (HttpMetricEvent event : HttpMetricEvent.values()) {
            FunctionCounter.builder(
                            "web.events", server, from -> from.counters().total(event))
                    .tag("event", event.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                    .register(registry);
        }
    }

    /** Returns the HTTP server, for use on the shared port. */
    public HttpServer server() {
        return server;
    }

    /** Opens the ports. XMPP and TURN work without them, so a port that is in use is only logged as a warning. */
    void open() throws ConsoleException {
        open(
                Stream.concat(Stream.of(server), protocols.stream()).toList(),
                config.listen().web(),
                "HTTPS",
                "trestle.listen.web");
        open(List.of(plain), config.listen().http(), "HTTP", "trestle.listen.http");
    }

    private void open(List<SharedPortProtocol> served, int port, String protocol, String option)
            throws ConsoleException {
        if (port == 0) {
            return;
        }
        SharedPort.Settings settings = new SharedPort.Settings(
                served,
                option,
                web.balancers().rules(List.of(), web.proxies()),
                ProtocolDetectionLimits.DEFAULT.withGate(gate),
                buffers);
        List<String> failures = new ArrayList<>();
        for (InetAddress address :
                ListenAddresses.of(List.of(config.listen().address())).addresses()) {
            try {
                ports.add(SharedPort.open(loops, new InetSocketAddress(address, port), settings)
                        .toCompletableFuture()
                        .join());
                log.info("listening for {} on {} port {}", protocol, address.getHostAddress(), port);
            } catch (CompletionException bindFailure) {
                String reason = String.valueOf(FailureCauses.cause(bindFailure).getMessage());
                failures.add(reason);
                log.warn("{} is not available on this node: {}", protocol, reason);
            }
        }
        states.put(protocol, ServiceState.of(protocol, failures));
    }

    /** Returns whether the configured ports are open. Thread-safe. */
    List<ServiceState> services() {
        return Stream.concat(
                        state("HTTPS", config.listen().web()),
                        state("HTTP", config.listen().http()))
                .toList();
    }

    private Stream<ServiceState> state(String protocol, int port) {
        return port == 0
                ? Stream.empty()
                : Stream.of(states.getOrDefault(protocol, new ServiceState(protocol, ServiceState.NOT_STARTED)));
    }

    void close() {
        ports.forEach(SharedPort::close);
        server.close();
        plain.close();
        commandExecutor.close();
    }
}
