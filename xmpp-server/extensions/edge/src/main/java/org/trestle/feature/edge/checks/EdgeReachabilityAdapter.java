package org.trestle.feature.edge.checks;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.EdgeStatusReport.RelayState;
import org.trestle.feature.edge.admin.EdgeService;
import org.trestle.feature.edge.admin.EdgeStatusSnapshot;
import org.trestle.feature.edge.link.LinkState;
import org.trestle.feature.edge.serve.EdgeTurnServerAdvertiser;
import org.trestle.feature.reachability.CallJoinPageHostCheck;
import org.trestle.feature.reachability.EdgeProbeTargets;
import org.trestle.feature.reachability.ExternalTrafficObservation;
import org.trestle.feature.reachability.ExternalTrafficObservation.Kind;
import org.trestle.feature.reachability.ObservedRelay;
import org.trestle.feature.reachability.ProbeTargetsAndCredentials;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.credentials.IssuedCredentials;
import org.trestle.turn.probe.ProbeLogin;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;

/** Describes the edges to the checks of reachability from outside. */
public record EdgeReachabilityAdapter(EdgeService edges) implements EdgeProbeTargets {
    @Override
    public boolean exist() {
        return edges.hasEdges();
    }

    private static boolean isOffered(LinkState link) {
        return link.relaying() && !link.edge().draining();
    }

    @Override
    public List<ProbeTargetsAndCredentials.RelayEndpoints> relays() {
        List<ProbeTargetsAndCredentials.RelayEndpoints> relays = new ArrayList<>();
        for (LinkState link : edges.links().states()) {
            AdvertisedEdgeConfig edge = link.profile();
            if (edge != null && isOffered(link)) {
                IssuedCredentials login = edges.probeCredentials(link.edge());
                relays.add(new ProbeTargetsAndCredentials.RelayEndpoints(
                        edge.publicHost(),
                        edge.turnPort(),
                        edge.turnName(),
                        ports(edge, service -> service.type().equals("turns")),
                        range(edge),
                        login == null ? null : new ProbeLogin(login.username(), login.password())));
            }
        }
        return relays;
    }

    @Override
    public List<ObservedRelay> observedRelays() throws ConsoleException {
        List<ObservedRelay> relays = new ArrayList<>();
        for (EdgeStatusSnapshot snapshot : exist() ? edges.control().survey().edges() : List.<EdgeStatusSnapshot>of()) {
            AdvertisedEdgeConfig edge = snapshot.link().profile();
            EdgeStatusReport report = snapshot.report();
            if (edge != null && isOffered(snapshot.link())) {
                RelayState relay = report == null ? RelayState.STOPPED : report.relay();
                relays.add(new ObservedRelay(
                        "edge " + snapshot.edge().name(),
                        true,
                        edge.publicHost(),
                        edge.turnPort(),
                        ports(edge, service -> service.transport().equals("tcp")),
                        range(edge),
                        Stream.concat(
                                        traffic(relay, RelayState.UDP_CLIENTS, Kind.TURN_UDP, edge.turnPort()),
                                        traffic(relay, RelayState.PEERS, Kind.RELAY_RANGE, 0))
                                .toList()));
            }
        }
        return relays;
    }

    private static Stream<ExternalTrafficObservation> traffic(RelayState relay, String label, Kind kind, int port) {
        return Stream.ofNullable(relay.sighting(label))
                .map(seen -> new ExternalTrafficObservation(
                        kind, port, seen.address(), "", Duration.ofMillis(seen.ageMillis())));
    }

    private static List<Integer> ports(AdvertisedEdgeConfig edge, Predicate<ExtDiscoServiceProvider.Service> selected) {
        return EdgeTurnServerAdvertiser.publicServices(edge).stream()
                .filter(selected)
                .map(ExtDiscoServiceProvider.Service::port)
                .distinct()
                .toList();
    }

    private static String range(AdvertisedEdgeConfig edge) {
        return edge.firstRelayPort() + "-" + edge.lastRelayPort();
    }

    @Override
    public List<ProbeTargetsAndCredentials.EdgeEndpoint> httpsEndpoints() {
        return edges.certificates().byName().entrySet().stream()
                .limit(1)
                .flatMap(name -> edges.links().states().stream()
                        .flatMap(link -> Stream.ofNullable(link.profile()))
                        .filter(edge -> edge.httpsPort() != 0)
                        .map(edge -> new ProbeTargetsAndCredentials.EdgeEndpoint(
                                edge.publicHost(),
                                edge.httpsPort(),
                                name.getKey(),
                                Certificates.fingerprint(name.getValue().certificate()))))
                .toList();
    }

    @Override
    public List<String> joinNames() {
        return CallJoinPageHostCheck.namesOf(edges.origin());
    }
}
