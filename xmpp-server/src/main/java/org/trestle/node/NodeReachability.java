package org.trestle.node;

import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.trestle.net.http.HttpServer;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.node.console.Capability;
import org.trestle.node.diagnostics.outside.JoinNameCheck;
import org.trestle.node.diagnostics.reachability.EvidenceRoute;
import org.trestle.node.diagnostics.reachability.EvidenceStore;
import org.trestle.node.diagnostics.reachability.JoinHostObserver;
import org.trestle.node.diagnostics.reachability.OutsideTraffic;
import org.trestle.node.diagnostics.reachability.PublishedNameChecks;
import org.trestle.node.diagnostics.reachability.ReachabilityCommands;
import org.trestle.node.web.login.AdminAuthenticator;
import org.trestle.xmpp.feature.calls.space.GuestPolicyStore;

/** Builds the checks of reachability from outside, and connects them to the traffic that serves as evidence. */
final class NodeReachability {
    private static final String PROBE_USER = "outside-probe";

    private final EvidenceStore store;
    private final List<Capability> capabilities;

    /** @param threads runs blocking checks */
    NodeReachability(NodeOptions options, NodeRuntime runtime, NodeServices services, Executor threads) {
        OutsideTraffic traffic = services.outsideTraffic;
        traffic.exclude(services.relays::advertisedAddresses);
        services.turn.journal().observe(traffic);
        services.gate.observe(peer -> {
            InetAddress client = peer.client().getAddress();
            if (peer.path() == ConnectionPeer.Path.DIRECT && client != null) {
                traffic.connected(client, peer.server().getPort());
            }
        });
        GuestPolicyStore guests = new GuestPolicyStore(runtime.cluster.tables());
        EvidenceStore.Parts parts = new EvidenceStore.Parts(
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
                () -> JoinNameCheck.namesOf(guests.get().url()),
                runtime.timers::nanos,
                runtime.timers::now);
        store = new EvidenceStore(parts);
        capabilities = List.of(
                new ReachabilityCommands(
                        store,
                        new ReachabilityCommands.Dependencies(
                                lifetime -> services.relays.login(PROBE_USER, lifetime),
                                () -> !services.externalRelays.list().isEmpty(),
                                () -> !services.edges.store.edges().isEmpty(),
                                runtime.random)),
                new PublishedNameChecks(parts, services.resolver, threads));
    }

    List<Capability> capabilities() {
        return capabilities;
    }

    EvidenceRoute route(AdminAuthenticator administrators) {
        return new EvidenceRoute(store, administrators);
    }

    /** Starts checking the Host headers of the server's requests. */
    void observe(HttpServer server) {
        server.observe(new JoinHostObserver(store)::observe);
    }
}
