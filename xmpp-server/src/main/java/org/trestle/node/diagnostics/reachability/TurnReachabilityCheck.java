package org.trestle.node.diagnostics.reachability;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.trestle.node.console.CheckOutcome;
import org.trestle.node.console.DiagnosticFinding;
import org.trestle.node.console.DiagnosticFinding.Layer;
import org.trestle.node.console.DurationText;
import org.trestle.node.console.HealthCheckCategory;
import org.trestle.node.diagnostics.outside.OutsideCheck;
import org.trestle.node.diagnostics.outside.OutsideCheck.Subject;
import org.trestle.node.turn.AdvertisedRelayStatus;
import org.trestle.node.turn.ClusterRelayRegistry.KnownRelay;

/**
 * Evaluates observed traffic and probe reports to decide whether clients and peers outside the firewall can reach the
 * TURN relays.
 */
final class TurnReachabilityCheck {
    static final String HOW_TO_VERIFY =
            "run \"probe ticket\", and then the command that it prints on a machine outside "
                    + "the firewall; or open /relay-check in a browser there";

    private static final String EDGE_REMEDY =
            "in the outer firewall, allow these ports to and from the edge without changing their numbers, and check "
                    + "that trestle.edge.public-address is the address that the NAT maps to it; then run the outside probe again";

    private static final Set<HealthCheckCategory> MEDIA = Set.of(HealthCheckCategory.MEDIA);

    /** The assumed maximum time between the end of a probe run and the arrival of its report at a node. */
    private static final Duration REPORT_DELAY = Duration.ofSeconds(1);

    private final List<NodeReachabilityObservations> nodes;
    private final LatestExternalCheckResults reported;
    private final List<DiagnosticFinding> found = new ArrayList<>();
    private final Map<String, List<String>> untested = new LinkedHashMap<>();

    private TurnReachabilityCheck(List<NodeReachabilityObservations> nodes) {
        this.nodes = nodes;
        this.reported = LatestExternalCheckResults.of(nodes);
    }

    /**
     * @param relays the relays that accept allocations
     * @param hasOtherRelays whether clients are also offered TURN servers that are not nodes of this cluster
     */
    static List<DiagnosticFinding> findings(
            List<NodeReachabilityObservations> nodes,
            List<KnownRelay> relays,
            boolean hasOtherRelays,
            ReachabilityConfig config) {
        TurnReachabilityCheck media = new TurnReachabilityCheck(nodes);
        List<KnownRelay> hidden = relays.stream()
                .filter(known -> config.inside().contains(known.relay().host()))
                .toList();
        if (!hidden.isEmpty()) {
            media.privateAddresses(hidden, hasOtherRelays);
        }
        relays.stream().filter(known -> !hidden.contains(known)).forEach(media::relay);
        media.untested.forEach((ports, names) -> media.found.add(DiagnosticFinding.notVerified(
                Layer.NETWORK,
                MEDIA,
                "nothing from outside has reached " + ports + " of " + String.join(", ", names) + " in the last "
                        + DurationText.format(config.lifetime()),
                HOW_TO_VERIFY)));
        return media.found;
    }

    /**
     * Returns the findings about the edge proxies' TURN relays, based on the reports of the outside probe and of the
     * browser test. {@code hosts} contains the addresses of these relays. Their observed traffic is evaluated
     * separately, by the edge diagnostics.
     */
    static List<DiagnosticFinding> ofEdges(List<NodeReachabilityObservations> nodes, Set<String> hosts) {
        List<DiagnosticFinding> found = new ArrayList<>();
        for (Subject subject : List.of(Subject.TURN_UDP, Subject.RELAY_RANGE, Subject.TURN_TCP)) {
            for (LatestExternalCheckResults.Reported each :
                    LatestExternalCheckResults.of(nodes).about(subject)) {
                OutsideCheck check = each.check();
                if (hosts.contains(check.host())) {
                    boolean isOutage = check.outcome() == CheckOutcome.FAILED && subject != Subject.TURN_TCP;
                    found.add(new DiagnosticFinding(
                            check.outcome(),
                            Layer.NETWORK,
                            isOutage ? MEDIA : Set.of(),
                            each.description(),
                            check.outcome() == CheckOutcome.FAILED ? EDGE_REMEDY : check.remedy(),
                            Set.of()));
                }
            }
        }
        return found;
    }

    /**
     * Adds the finding for TURN relays that advertise a private address. Such an address is correct for a site that has
     * only internal users, so it counts as a failure only if outside clients have been observed.
     */
    private void privateAddresses(List<KnownRelay> hidden, boolean hasOtherRelays) {
        String description = hidden.stream()
                .map(known -> known.name() + " (" + known.relay().host() + ")")
                .collect(Collectors.joining(
                        ", ", "outside clients cannot reach the private address that the relay advertises on ", ""));
        String remedy = "behind a NAT, run \"turn public-ip <address>\" on each of these nodes; if users are in other "
                + "private networks, list only the servers' networks in trestle.doctor.inside-networks";
        Optional<String> outsideUser = Stream.concat(
                        nodes.stream()
                                .flatMap(node -> node.traffic().stream())
                                .filter(sighting -> sighting.kind() == ExternalTrafficObservation.Kind.OUTSIDE_LOGIN
                                        || sighting.kind() == ExternalTrafficObservation.Kind.TURN_UDP
                                        || sighting.kind() == ExternalTrafficObservation.Kind.TURN_TCP)
                                .map(sighting -> "a client connected " + sighting.origin()),
                        reported.all().stream().map(each -> each.report().origin()))
                .findFirst();
        found.add(
                outsideUser.isPresent() && !hasOtherRelays
                        ? new DiagnosticFinding(
                                Layer.NETWORK, MEDIA, description + " (" + outsideUser.get() + ")", remedy)
                        : DiagnosticFinding.notVerified(Layer.NETWORK, MEDIA, description, remedy));
    }

    private void relay(KnownRelay known) {
        AdvertisedRelayStatus relay = known.relay();
        List<String> missing = new ArrayList<>();
        if (!port(
                known,
                Subject.TURN_UDP,
                ExternalTrafficObservation.Kind.TURN_UDP,
                relay.port(),
                "UDP port " + relay.port())) {
            missing.add("UDP port " + relay.port());
        }
        String range = "the relay ports " + relay.relayPorts().first() + "-"
                + relay.relayPorts().last();
        if (!port(known, Subject.RELAY_RANGE, ExternalTrafficObservation.Kind.RELAY_RANGE, 0, range)) {
            missing.add(range);
        }
        if (!missing.isEmpty()) {
            untested.computeIfAbsent(String.join(" or ", missing), first -> new ArrayList<>())
                    .add(known.name());
        }
        // Report the TCP and TLS ports only if there is evidence about them. They are fallbacks for UDP, so an untested
        // one is not listed as unverified.
        IntStream.of(relay.port(), relay.tlsPort(), relay.sharedPort())
                .filter(port -> port != 0)
                .forEach(port -> port(
                        known, Subject.TURN_TCP, ExternalTrafficObservation.Kind.TURN_TCP, port, "TCP port " + port));
    }

    /**
     * Adds the finding about whether one TURN relay port is reachable from outside. Returns false if neither a test
     * result nor observed traffic exists for the port.
     */
    private boolean port(
            KnownRelay known, Subject subject, ExternalTrafficObservation.Kind kind, int port, String name) {
        String host = known.relay().host();
        Set<HealthCheckCategory> functions = subject == Subject.TURN_TCP ? Set.of() : MEDIA;
        List<NodeReachabilityObservations> owners = nodes.stream()
                .filter(node -> node.endpoints()
                        .identity()
                        .equals(ReachabilityReportStore.identity(known.relay().node())))
                .toList();
        ExternalTrafficObservation traffic = owners.stream()
                .flatMap(node -> node.latest(kind, port).stream())
                .filter(sighting -> isCurrentAddress(sighting.detail(), host))
                .findFirst()
                .orElse(null);
        LatestExternalCheckResults.Reported tested =
                reported.newest(subject, host, port).orElse(null);
        if (tested != null && tested.check().outcome() == CheckOutcome.FAILED) {
            boolean hasNewerTraffic =
                    traffic != null && traffic.age().compareTo(tested.report().age()) < 0;
            // Report the failed check, unless traffic has arrived at the port since the check. For the relay port
            // range, newer traffic only reduces the failure to a warning. That traffic may have been replies, which a
            // stateful firewall passes even through a closed port.
            if (!hasNewerTraffic || subject == Subject.RELAY_RANGE) {
                found.add(failure(tested, owners, hasNewerTraffic ? Set.of() : functions));
                if (!hasNewerTraffic) {
                    return true;
                }
            }
        }
        if (tested != null && tested.check().outcome() == CheckOutcome.VERIFIED) {
            found.add(DiagnosticFinding.verified(Layer.NETWORK, functions, tested.description()));
        } else if (traffic != null) {
            found.add(DiagnosticFinding.verified(
                    Layer.NETWORK, functions, name + " of " + known.name() + " received traffic " + traffic.origin()));
        } else if (tested != null) {
            found.add(DiagnosticFinding.notVerified(
                    Layer.NETWORK,
                    functions,
                    tested.description(),
                    tested.check().remedy()));
        }
        return tested != null || traffic != null;
    }

    /**
     * Returns whether traffic that was observed earlier still shows that a TURN relay is reachable. {@code then} is the
     * relay's advertised address at that time, and {@code now} is its current one.
     *
     * <p>The traffic counts if the address is unchanged. It also counts if one address is IPv4 and the other IPv6,
     * because a relay advertises one of each.
     */
    private static boolean isCurrentAddress(String then, String now) {
        return then.equals(now) || then.contains(":") != now.contains(":");
    }

    /**
     * Builds the finding for a failed port check. For TURN over UDP, it uses the node's traffic records to tell whether
     * the probe's requests never arrived or the responses were lost.
     */
    private static DiagnosticFinding failure(
            LatestExternalCheckResults.Reported tested,
            List<NodeReachabilityObservations> owners,
            Set<HealthCheckCategory> functions) {
        OutsideCheck check = tested.check();
        ReceivedProbeReport report = tested.report();
        if (check.subject() != Subject.TURN_UDP
                || owners.isEmpty()
                || report.report().from().isEmpty()) {
            return new DiagnosticFinding(Layer.NETWORK, functions, tested.description(), check.remedy());
        }
        Duration sinceStart = report.age().plus(report.report().duration()).plus(REPORT_DELAY);
        boolean hasArrived = owners.get(0).traffic().stream()
                .anyMatch(sighting -> sighting.kind() == ExternalTrafficObservation.Kind.UNFINISHED_REQUEST
                        && sighting.source().equals(report.report().from())
                        && sighting.age().compareTo(sinceStart) < 0);
        return new DiagnosticFinding(
                Layer.NETWORK,
                functions,
                check.description()
                        + (hasArrived ? ": the requests arrived, but the replies were lost" : ": no request arrived")
                        + " (" + report.origin() + ")",
                hasArrived ? "allow outgoing UDP from port " + check.port() + " in the firewall" : check.remedy());
    }
}
