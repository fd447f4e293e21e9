package org.trestle.feature.turn.checks;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.feature.reachability.ExternalTrafficObservation;
import org.trestle.feature.reachability.LatestExternalCheckResults;
import org.trestle.feature.reachability.NodeReachabilityObservations;
import org.trestle.feature.reachability.ObservedRelay;
import org.trestle.feature.reachability.OutsideCheck;
import org.trestle.feature.reachability.OutsideCheck.Subject;
import org.trestle.feature.reachability.ParticipantEvidence;
import org.trestle.feature.reachability.ReachabilityConfig;
import org.trestle.feature.reachability.ReachabilityReportStore;
import org.trestle.feature.reachability.ReceivedProbeReport;
import org.trestle.feature.turn.ClusterRelayRegistry.KnownRelay;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.relay.AdvertisedRelayStatus;

/**
 * Evaluates observed traffic, probe reports and the reports of calls to decide whether clients and peers outside the firewall can reach the
 * TURN relays.
 *
 * <p>Outside participants that report failures without any media leave the result not verified for one address, and failed for several. Any
 * participant can send false reports, so findings name the reporter's address. Traffic on the relay ports after a failed test leaves a
 * warning, because it may consist only of replies that a stateful firewall admits.
 */
public final class TurnReachabilityCheck {
    private static final String RUN_PROBE =
            "run \"probe ticket\", and then the command that it prints on a machine outside the firewall";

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

    private final ParticipantEvidence calls;
    private final Duration lifetime;

    /** Whether a participant outside has received media through the UDP port of a relay. */
    private boolean hasRelayedCall;

    private TurnReachabilityCheck(
            List<NodeReachabilityObservations> nodes, ParticipantEvidence calls, Duration lifetime) {
        this.calls = calls;
        this.lifetime = lifetime;
        this.nodes = nodes;
        this.reported = LatestExternalCheckResults.of(nodes);
    }

    /**
     * @param relays the nodes' relays that accept allocations
     * @param edges the edges' relays that accept allocations
     * @param hasOtherRelays whether clients are also offered TURN servers that are not nodes of this cluster
     * @param isPublic whether the site is set up for users outside
     */
    public static List<DiagnosticFinding> findings(
            List<NodeReachabilityObservations> nodes,
            List<KnownRelay> relays,
            List<ObservedRelay> edges,
            ParticipantEvidence calls,
            boolean hasOtherRelays,
            boolean isPublic,
            ReachabilityConfig config) {
        TurnReachabilityCheck media = new TurnReachabilityCheck(nodes, calls, config.lifetime());
        List<KnownRelay> hidden = relays.stream()
                .filter(known -> config.inside().contains(known.relay().host()))
                .toList();
        if (!hidden.isEmpty()) {
            media.privateAddresses(hidden, hasOtherRelays, isPublic);
        }
        relays.stream()
                .filter(known -> !hidden.contains(known))
                .map(media::observed)
                .forEach(media::relay);
        edges.forEach(media::relay);
        // The relay check in a browser tests only the nodes' relays.
        String howToVerify = RUN_PROBE + (edges.isEmpty() ? "; or open /relay-check in a browser there" : "");
        // A relayed call answers the question. It need not touch the relay ports from outside, as when the call bridge
        // is inside, so whatever is untested is still listed but no longer keeps the answer open.
        Set<HealthCheckCategory> inDoubt = media.hasRelayedCall ? Set.of() : MEDIA;
        media.untested.forEach((ports, names) -> media.found.add(DiagnosticFinding.untried(
                inDoubt,
                ExternalTrafficObservation.noneOnRecord(
                        "traffic from outside to " + ports + " of " + String.join(", ", names), config.lifetime()),
                howToVerify)));
        media.found.addAll(calls.findings(media.reported));
        return media.found;
    }

    /**
     * Adds the finding for TURN relays that advertise a private address. Such an address is correct for a site that has
     * only internal users, so it counts as a failure only if outside clients have been observed.
     */
    private void privateAddresses(List<KnownRelay> hidden, boolean hasOtherRelays, boolean isPublic) {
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
        if (outsideUser.isPresent() && !hasOtherRelays) {
            found.add(
                    new DiagnosticFinding(Layer.NETWORK, MEDIA, description + " (" + outsideUser.get() + ")", remedy));
        } else if (isPublic || hasOtherRelays) {
            found.add(DiagnosticFinding.untried(MEDIA, description, remedy));
        } else {
            found.add(DiagnosticFinding.unused(MEDIA, description, remedy));
        }
    }

    private ObservedRelay observed(KnownRelay known) {
        AdvertisedRelayStatus relay = known.relay();
        return new ObservedRelay(
                known.name(),
                false,
                relay.host(),
                relay.port(),
                Stream.of(relay.port(), relay.tlsPort(), relay.sharedPort())
                        .filter(port -> port != 0)
                        .toList(),
                relay.relayPorts().first() + "-" + relay.relayPorts().last(),
                nodes.stream()
                        .filter(node ->
                                node.endpoints().identity().equals(ReachabilityReportStore.identity(relay.node())))
                        .flatMap(node -> node.traffic().stream())
                        .filter(sighting -> sighting.kind() == ExternalTrafficObservation.Kind.UNFINISHED_REQUEST
                                || isCurrentAddress(sighting.detail(), relay.host()))
                        .toList());
    }

    private void relay(ObservedRelay relay) {
        List<String> missing = new ArrayList<>();
        String udp = "UDP port " + relay.port();
        if (!port(relay, Subject.TURN_UDP, ExternalTrafficObservation.Kind.TURN_UDP, relay.port(), udp)) {
            missing.add(udp);
        }
        String range = "the relay ports " + relay.range();
        if (!port(relay, Subject.RELAY_RANGE, ExternalTrafficObservation.Kind.RELAY_RANGE, 0, range)) {
            missing.add(range);
        }
        if (!missing.isEmpty()) {
            untested.computeIfAbsent(String.join(" or ", missing), first -> new ArrayList<>())
                    .add(relay.name());
        }
        // Report the TCP and TLS ports only if there is evidence about them. They are fallbacks for UDP, so an untested
        // one is not listed as unverified.
        for (int port : relay.tcpPorts()) {
            port(relay, Subject.TURN_TCP, ExternalTrafficObservation.Kind.TURN_TCP, port, "TCP port " + port);
        }
    }

    /**
     * Adds the finding about whether one TURN relay port is reachable from outside. Returns false if there is no
     * evidence about the port.
     */
    private boolean port(
            ObservedRelay relay, Subject subject, ExternalTrafficObservation.Kind kind, int port, String name) {
        Set<HealthCheckCategory> functions = subject == Subject.TURN_TCP ? Set.of() : MEDIA;
        ExternalTrafficObservation traffic = relay.latest(kind, port)
                .filter(sighting -> sighting.age().compareTo(lifetime) <= 0)
                .orElse(null);
        LatestExternalCheckResults.Reported tested =
                reported.newest(subject, relay.host(), port).orElse(null);
        String participant = subject == Subject.RELAY_RANGE
                ? null
                : calls.mediaThrough(relay.host(), port, subject == Subject.TURN_UDP);
        if (tested != null && tested.check().outcome() == CheckOutcome.FAILED) {
            boolean hasNewerTraffic =
                    traffic != null && traffic.age().compareTo(tested.report().age()) < 0;
            // Report the failed check, unless traffic has arrived at the port since the check. For the relay port
            // range, newer traffic only reduces the failure to a warning. That traffic may have been replies, which a
            // stateful firewall passes even through a closed port. The report of a participant is never enough to
            // overrule a failed check, because anyone in a call can send one.
            if (!hasNewerTraffic || subject == Subject.RELAY_RANGE) {
                found.add(failure(tested, relay, hasNewerTraffic ? Set.of() : functions));
                if (!hasNewerTraffic) {
                    return true;
                }
            }
        }
        hasRelayedCall |= participant != null && subject == Subject.TURN_UDP;
        if (tested != null && tested.check().outcome() == CheckOutcome.VERIFIED) {
            found.add(DiagnosticFinding.verified(Layer.NETWORK, functions, tested.description()));
        } else if (participant != null) {
            found.add(DiagnosticFinding.verified(
                    Layer.NETWORK, functions, name + " of " + relay.name() + " carried media to " + participant));
        } else if (traffic != null) {
            found.add(DiagnosticFinding.verified(
                    Layer.NETWORK, functions, name + " of " + relay.name() + " received traffic " + traffic.origin()));
        } else if (tested != null) {
            found.add(DiagnosticFinding.notVerified(
                    Layer.NETWORK,
                    functions,
                    tested.description(),
                    tested.check().remedy()));
        }
        return tested != null || traffic != null || participant != null;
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
            LatestExternalCheckResults.Reported tested, ObservedRelay relay, Set<HealthCheckCategory> functions) {
        OutsideCheck check = tested.check();
        ReceivedProbeReport report = tested.report();
        if (relay.isEdge()) {
            return new DiagnosticFinding(Layer.NETWORK, functions, tested.description(), EDGE_REMEDY);
        }
        if (check.subject() != Subject.TURN_UDP || report.report().from().isEmpty()) {
            return new DiagnosticFinding(Layer.NETWORK, functions, tested.description(), check.remedy());
        }
        Duration sinceStart = report.age().plus(report.report().duration()).plus(REPORT_DELAY);
        boolean hasArrived = relay.traffic().stream()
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
