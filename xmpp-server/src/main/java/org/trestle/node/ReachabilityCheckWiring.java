package org.trestle.node;

import java.net.InetAddress;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.trestle.admin.web.login.AdminAuthenticator;
import org.trestle.feature.calls.quality.ParticipantReportCheck;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.edge.checks.EdgeReachabilityAdapter;
import org.trestle.feature.reachability.CallJoinPageHostCheck;
import org.trestle.feature.reachability.EdgeProbeTargets;
import org.trestle.feature.reachability.ExternalTrafficTracker;
import org.trestle.feature.reachability.ReachabilityReportStore;
import org.trestle.feature.reachability.admin.ProbeReportRoute;
import org.trestle.feature.reachability.admin.PublicHostnameChecks;
import org.trestle.feature.reachability.admin.ReachabilityCapability;
import org.trestle.feature.reachability.admin.ReachabilityCommands;
import org.trestle.feature.reachability.admin.UnexpectedHostHeaderDetector;
import org.trestle.net.http.HttpServer;
import org.trestle.net.peer.ConnectionPeer;

/**
 * Builds the checks of whether the node is reachable from outside its network. The checks observe incoming client
 * connections and TURN traffic as evidence of reachability.
 */
final class ReachabilityCheckWiring {
    final ReachabilityCapability.Parts checks;
    private final ReachabilityReportStore store;

    /** @param threads runs blocking checks */
    ReachabilityCheckWiring(NodeOptions options, NodeRuntime runtime, XmppAndTurnWiring services, Executor threads) {
        ExternalTrafficTracker traffic = services.outsideTraffic;
        traffic.exclude(address -> services.relays.advertisedAddresses().contains(address)
                || runtime.network.current().find(address).isPresent());
        services.turn.journal().observe(traffic);
        services.gate.observe(peer -> {
            InetAddress client = peer.client().getAddress();
            if (peer.path() == ConnectionPeer.Path.DIRECT && client != null) {
                traffic.connected(client, peer.server().getPort());
            }
        });
        EdgeProbeTargets edges = new EdgeReachabilityAdapter(services.edges);
        GuestPolicyStore guests = new GuestPolicyStore(runtime.cluster.tables());
        ReachabilityReportStore.Dependencies parts = new ReachabilityReportStore.Dependencies(
                runtime.cluster,
                options.node(),
                options.node().node().publicName(),
                options.reachability(),
                traffic,
                () -> services.keys.own().chain(),
                services.relays::all,
                () -> Stream.concat(
                                Stream.ofNullable(runtime.settings.domain()), runtime.settings.domainNames().stream())
                        .distinct()
                        .toList(),
                // Supply the host name of the URL for guests, unless the edge proxies publish that name. A node may be
                // unable to reach an edge's public address, so the edge diagnostics check such names separately.
                () -> CallJoinPageHostCheck.namesOf(guests.get().url()).stream()
                        .filter(name -> !edges.joinNames().contains(name))
                        .toList(),
                runtime.timers::nanos,
                runtime.timers::now);
        store = new ReachabilityReportStore(parts);
        checks = new ReachabilityCapability.Parts(
                store,
                new ReachabilityCommands.Dependencies(
                        lifetime -> services.relays.login(ExternalTrafficTracker.PROBE_ACCOUNT, lifetime),
                        () -> !services.externalRelays.list().isEmpty(),
                        edges,
                        () -> ParticipantReportCheck.query(parts),
                        runtime.random),
                new PublicHostnameChecks(parts, services.resolver, threads));
    }

    ProbeReportRoute route(AdminAuthenticator administrators) {
        return new ProbeReportRoute(store, administrators);
    }

    /** Starts observing the Host headers of HTTP requests, which show under which names clients reach this node. */
    void observe(HttpServer server) {
        server.observe(new UnexpectedHostHeaderDetector(store)::observe);
    }
}
