package org.trestle.feature.edge.admin;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.HttpsOrigin;
import org.trestle.admin.certificates.NodeCertificates;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgePolicy;
import org.trestle.feature.edge.EdgeCredentials;
import org.trestle.feature.edge.EdgePublicHostname;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.feature.edge.EdgeStore;
import org.trestle.feature.edge.link.EdgeLinks;
import org.trestle.feature.edge.link.LinkState;
import org.trestle.feature.edge.serve.EdgeTurnServerAdvertiser;
import org.trestle.feature.edge.serve.PublicHostCertificateSelector;
import org.trestle.feature.federation.policy.FederatedDomains;
import org.trestle.feature.turn.ReplicatedTurnCredentialStore;
import org.trestle.feature.turn.external.AdvertisedTurnServers;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;

/** A node's links to the edges in the DMZ, and the names, certificates and relays that the edges publish. Thread-safe. */
public final class EdgeService implements AutoCloseable {
    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;
    private final ReplicatedTurnCredentialStore turnTables;
    private final Timers timers;
    private final SecureRandom random;
    private final EdgeStore store;
    private final EdgeLinks links;
    private final PublicHostCertificateSelector certificates;
    private final EdgeAdminOperations control;
    private final List<ListenerRegistration> subscriptions;

    /** The dependencies of the service. */
    public record Dependencies(
            String nodeName,
            String site,
            Cluster cluster,
            ClusterWideSettingsStore settings,
            LocalNodeSettingsManager localSettings,
            NodeCertificates keys,
            ReplicatedTurnCredentialStore turnTables,
            EventLoopGroup loops,
            Timers timers,
            MeterRegistry metrics,
            SecureRandom random) {}

    public EdgeService(Dependencies node) {
        cluster = node.cluster();
        settings = node.settings();
        turnTables = node.turnTables();
        timers = node.timers();
        random = node.random();
        store = new EdgeStore(cluster.tables());
        links = new EdgeLinks(new EdgeLinks.Parts(
                cluster, node.nodeName(), node.site(), store, node.loops(), turnTables::credentials, timers::now));
        control = new EdgeAdminClient(cluster, links, this::probeCredentials);
        certificates = new PublicHostCertificateSelector(store, node.keys().keys(), timers::now);
        node.keys().onReload(certificates::reload);
        subscriptions = List.of(
                turnTables.onChange(links::refresh),
                store.onChange(() -> node.localSettings().submit(certificates::reload)));
        registerMetrics(node.metrics());
    }

    public EdgeStore store() {
        return store;
    }

    public EdgeLinks links() {
        return links;
    }

    public PublicHostCertificateSelector certificates() {
        return certificates;
    }

    public EdgeAdminOperations control() {
        return control;
    }

    public boolean hasEdges() {
        return !store.edges().isEmpty();
    }

    /** Issues TURN credentials whose traffic the edge does not count as evidence. Returns null if none can be issued. */
    public @Nullable IssuedCredentials probeCredentials(EdgeRecord edge) {
        return EdgeCredentials.forEdge(edge, turnTables.credentials())
                .issue(EdgePolicy.PROBE_ACCOUNT, turnTables.lifetime(), timers.now());
    }

    private void registerMetrics(MeterRegistry metrics) {
        for (boolean up : List.of(true, false)) {
            Gauge.builder(
                            "edge.tunnels",
                            links,
                            all -> all.states().stream()
                                    .filter(link -> link.up() == up)
                                    .count())
                    .tag("state", up ? "up" : "down")
                    .register(metrics);
        }
        Gauge.builder(
                        "edge.clients",
                        links,
                        all -> all.states().stream()
                                .mapToInt(LinkState::clients)
                                .sum())
                .register(metrics);
    }

    private List<String> domains() {
        return Stream.concat(Stream.ofNullable(settings.domain()), settings.domainNames().stream())
                .distinct()
                .toList();
    }

    /**
     * Returns the host name of each node. A public name does not count, because it may lead to an edge by design.
     */
    private List<String> innerNames() {
        String domain = settings.domain();
        List<String> names = new ArrayList<>();
        for (ClusterStatus.Peer peer : cluster.status().servers()) {
            if (HostName.problem(peer.client().host()) == null) {
                names.add(peer.client().host());
            } else if (domain != null) {
                names.add(HostName.ofNode(peer.name(), null, peer.client().host(), domain));
            }
        }
        return names;
    }

    /**
     * Returns the source of the TURN servers that are offered to clients and call bridges. The offer depends on whether
     * the requester is inside the network or connects from outside through an edge proxy.
     */
    public ExtDiscoServiceProvider relays(ExtDiscoServiceProvider ofNodes, ExternalTurnServerStore external) {
        return new EdgeTurnServerAdvertiser(new EdgeTurnServerAdvertiser.Parts(
                new AdvertisedTurnServers(ofNodes, external, timers::now),
                new AdvertisedTurnServers(ExtDiscoServiceProvider.NONE, external, timers::now),
                links,
                turnTables::credentials,
                turnTables::lifetime,
                timers::now));
    }

    /** Returns the HTTPS port of an edge, or of any edge if {@code edge} is null. */
    public int httpsPort(@Nullable String edge) {
        return links.states().stream()
                .filter(link -> edge == null || link.edge().name().equals(edge))
                .flatMap(link -> Stream.ofNullable(link.profile()))
                .mapToInt(AdvertisedEdgeConfig::httpsPort)
                .filter(port -> port != 0)
                .findFirst()
                .orElse(HttpsOrigin.DEFAULT_PORT);
    }

    /**
     * Returns the URL origin under which the edge proxies publish the HTTPS routes. A published host name
     * is preferred to an IP address. Returns null if there is no edge or no published name.
     */
    public @Nullable String origin() {
        return store.published().stream()
                .filter(name -> !store.edges().isEmpty())
                .min(Comparator.comparing(EdgePublicHostname::isAddress))
                .map(name -> HttpsOrigin.of(name.name(), httpsPort(null)))
                .orElse(null);
    }

    public EdgeCapability.Parts parts(TlsIdentityArgumentLoader identities, DnsResolver resolver) {
        return new EdgeCapability.Parts(
                new EdgeCommands.Parts(
                        cluster,
                        store,
                        control,
                        certificates,
                        identities,
                        this::domains,
                        () -> FederatedDomains.of(cluster.tables(), domains(), settings.reservedDomains()),
                        resolver::addresses,
                        random,
                        timers::now),
                new EdgeDiagnostics(new EdgeDiagnostics.Parts(
                        control,
                        certificates,
                        turnTables::credentials,
                        this::innerNames,
                        this::domains,
                        resolver::addresses,
                        timers::now)),
                links::states);
    }

    @Override
    public void close() {
        subscriptions.forEach(ListenerRegistration::close);
        links.close();
    }
}
