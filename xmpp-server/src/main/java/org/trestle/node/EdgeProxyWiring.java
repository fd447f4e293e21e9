package org.trestle.node;

import io.micrometer.core.instrument.Gauge;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgePolicy;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPortProtocol;
import org.trestle.node.acme.TlsAlpnChallengeService;
import org.trestle.node.config.HostName;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.console.Subsystem;
import org.trestle.node.dns.DnsResolver;
import org.trestle.node.edge.EdgeCredentials;
import org.trestle.node.edge.EdgePublicHostname;
import org.trestle.node.edge.EdgeRecord;
import org.trestle.node.edge.EdgeStore;
import org.trestle.node.edge.admin.EdgeAdminClient;
import org.trestle.node.edge.admin.EdgeAdminOperations;
import org.trestle.node.edge.admin.EdgeCommands;
import org.trestle.node.edge.admin.EdgeDiagnostics;
import org.trestle.node.edge.admin.EdgeProxySubsystem;
import org.trestle.node.edge.link.EdgeLinks;
import org.trestle.node.edge.link.LinkState;
import org.trestle.node.edge.serve.EdgeTurnServerAdvertiser;
import org.trestle.node.edge.serve.PublicHostCertificateSelector;
import org.trestle.node.edge.serve.TunnelledClientDispatcher;
import org.trestle.node.federation.FederationSharedPortProtocol;
import org.trestle.node.pki.NodeCertificates;
import org.trestle.node.pki.TlsIdentityArgumentLoader;
import org.trestle.node.settings.LocalNodeSettingsManager;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.spaces.GuestJoinLinkBuilder;
import org.trestle.node.turn.ReplicatedTurnCredentialStore;
import org.trestle.node.turn.external.AdvertisedTurnServers;
import org.trestle.node.turn.external.ExternalTurnServerStore;
import org.trestle.node.web.PublicHttpServers;
import org.trestle.node.web.WebService;
import org.trestle.node.xmpp.XmppSharedPortProtocol;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;

/** Builds the components with which a node connects to the edge proxies in the DMZ. */
final class EdgeProxyWiring {
    private static final int DEFAULT_HTTPS_PORT = 443;

    final EdgeStore store;
    final EdgeLinks links;
    final PublicHostCertificateSelector certificates;
    final EdgeAdminOperations control;

    private final NodeRuntime runtime;
    private final ReplicatedTurnCredentialStore turnTables;

    EdgeProxyWiring(
            NodeConfig config,
            NodeRuntime runtime,
            NodeCertificates keys,
            ReplicatedTurnCredentialStore turnTables,
            LocalNodeSettingsManager changes,
            ReverseOrderCloser started) {
        this.runtime = runtime;
        this.turnTables = turnTables;
        store = new EdgeStore(runtime.cluster.tables());
        links = new EdgeLinks(new EdgeLinks.Parts(
                runtime.cluster,
                config.node().name(),
                store,
                runtime.loops,
                turnTables::credentials,
                runtime.timers::now));
        // Shutdown runs in reverse order, so the links to the edge proxies close after XMPP has stopped. Clients that
        // connect through an edge can thus be handed over to other nodes like direct clients.
        started.add("edge links", links);
        started.add("edge keys", turnTables.onChange(links::refresh));
        control = new EdgeAdminClient(runtime.cluster, links, this::probeCredentials);
        registerMetrics();
        certificates = new PublicHostCertificateSelector(store, keys.keys(), runtime.timers::now);
        keys.onReload(certificates::reload);
        started.add("published certificates", store.onChange(() -> changes.submit(certificates::reload)));
    }

    /** Issues TURN credentials whose traffic the edge does not count as evidence. Returns null if none can be issued. */
    @Nullable
    IssuedCredentials probeCredentials(EdgeRecord edge) {
        return EdgeCredentials.forEdge(edge, turnTables.credentials())
                .issue(EdgePolicy.PROBE_ACCOUNT, turnTables.lifetime(), runtime.timers.now());
    }

    private void registerMetrics() {
        for (boolean up : List.of(true, false)) {
            Gauge.builder(
                            "edge.tunnels",
                            links,
                            all -> all.states().stream()
                                    .filter(link -> link.up() == up)
                                    .count())
                    .tag("state", up ? "up" : "down")
                    .register(runtime.metrics);
        }
        Gauge.builder(
                        "edge.clients",
                        links,
                        all -> all.states().stream()
                                .mapToInt(LinkState::clients)
                                .sum())
                .register(runtime.metrics);
    }

    private List<String> domains() {
        return Stream.concat(Stream.ofNullable(runtime.settings.domain()), runtime.settings.domainNames().stream())
                .distinct()
                .toList();
    }

    /**
     * Returns the host name of each node. For a node without a valid configured host name, this is the name that the
     * {@code dns expected} command proposes.
     */
    private List<String> innerNames() {
        String domain = runtime.settings.domain();
        List<String> names = new ArrayList<>();
        for (ClusterStatus.Peer peer : runtime.cluster.status().peers()) {
            if (HostName.problem(peer.client().host()) == null) {
                names.add(peer.client().host());
            } else if (domain != null) {
                names.add(HostName.published(peer.name(), domain));
            }
        }
        return names;
    }

    /**
     * Returns the source of the TURN servers that are offered to clients and call bridges. The offer depends on whether
     * the requester is inside the network or connects from outside through an edge proxy.
     */
    ExtDiscoServiceProvider relays(ExtDiscoServiceProvider ofNodes, ExternalTurnServerStore external) {
        return new EdgeTurnServerAdvertiser(new EdgeTurnServerAdvertiser.Parts(
                new AdvertisedTurnServers(ofNodes, external, runtime.timers::now),
                new AdvertisedTurnServers(ExtDiscoServiceProvider.NONE, external, runtime.timers::now),
                links,
                turnTables::credentials,
                turnTables::lifetime,
                runtime.timers::now));
    }

    /** Returns the HTTPS port of an edge, or of any edge if {@code edge} is null. */
    private int httpsPort(@Nullable String edge) {
        return links.states().stream()
                .filter(link -> edge == null || link.edge().name().equals(edge))
                .flatMap(link -> Stream.ofNullable(link.profile()))
                .mapToInt(AdvertisedEdgeConfig::httpsPort)
                .filter(port -> port != 0)
                .findFirst()
                .orElse(DEFAULT_HTTPS_PORT);
    }

    /**
     * Returns the URL origin under which the edge proxies publish the web page for joining calls. A published host name
     * is preferred to an IP address. Returns {@code inside} if there is no edge or no published name.
     */
    @Nullable
    String joinOrigin(@Nullable String inside) {
        return store.published().stream()
                .filter(name -> !store.edges().isEmpty())
                .min(Comparator.comparing(EdgePublicHostname::isAddress))
                .map(name -> GuestJoinLinkBuilder.origin(name.name(), httpsPort(null)))
                .orElse(inside);
    }

    EdgeProxySubsystem commands(TlsIdentityArgumentLoader identities, DnsResolver resolver) {
        return new EdgeProxySubsystem(
                new EdgeCommands.Parts(
                        runtime.cluster,
                        store,
                        control,
                        certificates,
                        identities,
                        this::domains,
                        resolver::addresses,
                        runtime.random,
                        runtime.timers::now),
                new EdgeDiagnostics(new EdgeDiagnostics.Parts(
                        control,
                        certificates,
                        turnTables::credentials,
                        this::innerNames,
                        this::domains,
                        resolver::addresses,
                        runtime.timers::now)));
    }

    private static SharedPortProtocol acmeChallenges(XmppAndTurnWiring services) throws ConsoleException {
        try {
            return new TlsAlpnChallengeService(services.challenges);
        } catch (SSLException unusable) {
            throw new ConsoleException("cannot initialize TLS for ACME challenges: " + unusable.getMessage(), unusable);
        }
    }

    /** Returns the subsystem that connects to the edge proxies and serves the client connections that they tunnel. */
    Subsystem tunnels(NodeOptions options, XmppAndTurnWiring services, WebService.Dependencies web)
            throws ConsoleException {
        PublicHttpServers http = new PublicHttpServers(web, certificates.keys(), this::httpsPort);
        ProtocolDetectionLimits defaults = ProtocolDetectionLimits.DEFAULT;
        TunnelledClientDispatcher ports = new TunnelledClientDispatcher(
                new TunnelledClientDispatcher.Services(
                        new XmppSharedPortProtocol(services.xmppSettings::clientTls, services.service::adopt),
                        http.secure(),
                        http.plain(),
                        acmeChallenges(services),
                        web.socks(),
                        new FederationSharedPortProtocol(services.federation.tls(), services.service::federation)),
                () -> services.service.web() != null
                        && web.serving().getAsBoolean()
                        && web.accepting().getAsBoolean(),
                new ProtocolDetectionLimits(
                        defaults.undecided(),
                        options.xmpp().limits().unauthenticatedPerAddress(),
                        defaults.decision(),
                        services.gate),
                services.xmppSettings.buffers());
        return new Subsystem() {
            @Override
            public String name() {
                return "edge tunnels";
            }

            @Override
            public void start() {
                certificates.reload();
                links.start(ports);
            }

            @Override
            public void close() {
                ports.close();
                links.refresh();
                http.close();
            }
        };
    }
}
