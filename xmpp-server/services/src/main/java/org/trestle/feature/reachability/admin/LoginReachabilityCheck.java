package org.trestle.feature.reachability.admin;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.reachability.ExternalTrafficObservation;
import org.trestle.feature.reachability.LatestExternalCheckResults;
import org.trestle.feature.reachability.NodeReachabilityObservations;
import org.trestle.feature.reachability.OutsideCheck.Subject;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.CheckResult;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;

/** Evaluates observed logins and probe reports to decide whether users can find the nodes and log in. */
final class LoginReachabilityCheck {
    private static final Set<HealthCheckCategory> LOGINS = Set.of(HealthCheckCategory.LOGINS);

    private LoginReachabilityCheck() {}

    /**
     * Returns the findings about whether users can reach the nodes and log in.
     *
     * @param isPublic whether the site is set up for users outside. If so, logins from the internal network do not
     *     count as evidence.
     */
    static List<DiagnosticFinding> findings(
            List<NodeReachabilityObservations> nodes, boolean isPublic, Duration lifetime) {
        LatestExternalCheckResults reported = LatestExternalCheckResults.of(nodes);
        ExternalTrafficObservation outsideLogin = latest(nodes, ExternalTrafficObservation.Kind.OUTSIDE_LOGIN);
        List<LatestExternalCheckResults.Reported> ports = reported.about(Subject.CLIENT_PORT);
        boolean isAnyPortOpen = ports.stream().anyMatch(each -> each.check().outcome() == CheckOutcome.VERIFIED);
        List<DiagnosticFinding> found = new ArrayList<>();
        for (LatestExternalCheckResults.Reported each : reported.all()) {
            boolean hasNewerLogin = outsideLogin != null
                    && outsideLogin.age().compareTo(each.report().age()) < 0;
            // A wrong DNS record or a closed port is not always an outage, because clients fail over. It is only a
            // warning if another port is known to work, or if a user has logged in from outside since the probe ran.
            boolean isOutage = !isAnyPortOpen && !hasNewerLogin;
            switch (each.check().subject()) {
                case CLIENT_PORT -> found.add(finding(each, Layer.NETWORK, isOutage, true));
                case DOMAIN -> found.add(finding(each, Layer.NAMES, !hasNewerLogin, false));
                case DNS -> found.add(finding(each, Layer.NAMES, isOutage, false));
                case JOIN_NAME -> found.add(finding(each, Layer.NAMES, true, false));
                default -> {}
            }
        }
        found.addAll(certificates(reported.about(Subject.CERTIFICATE)));
        ExternalTrafficObservation login = outsideLogin != null || isPublic
                ? outsideLogin
                : latest(nodes, ExternalTrafficObservation.Kind.INSIDE_LOGIN);
        if (login != null) {
            found.add(DiagnosticFinding.verified(Layer.LOGIN, LOGINS, "a user logged in " + login.origin()));
        } else if (!isAnyPortOpen) {
            found.add(DiagnosticFinding.untried(
                    LOGINS,
                    ExternalTrafficObservation.noneOnRecord(isPublic ? "login from outside" : "login", lifetime),
                    // Behind an edge, the probe has no client port to test unless an XMPP domain is published.
                    ports.isEmpty() && !reported.about(Subject.JOIN_NAME).isEmpty()
                            ? "join a call from outside the firewall"
                            : isPublic
                                    ? "run \"probe ticket\", and then the command that it prints on a machine outside the firewall"
                                    : "log in with an XMPP client"));
        }
        for (NodeReachabilityObservations node : nodes) {
            node.traffic().stream()
                    .filter(sighting -> sighting.kind() == ExternalTrafficObservation.Kind.CONNECTION)
                    .forEach(sighting -> found.add(DiagnosticFinding.verified(
                            Layer.NETWORK,
                            Set.of(),
                            "TCP port " + sighting.port() + " of " + node.name() + " accepted a connection "
                                    + sighting.origin())));
        }
        return found;
    }

    /**
     * Returns the findings for the certificate checks, merging checks that have the same result. The same certificate
     * is served on many ports, so each finding describes the first port and gives the number of further ports.
     */
    private static List<DiagnosticFinding> certificates(List<LatestExternalCheckResults.Reported> checks) {
        Map<String, List<LatestExternalCheckResults.Reported>> byProblem = new LinkedHashMap<>();
        checks.forEach(each -> byProblem
                .computeIfAbsent(
                        each.check().description().replaceFirst(".*? port \\d+ ", ""), first -> new ArrayList<>())
                .add(each));
        return byProblem.values().stream()
                .map(same -> {
                    DiagnosticFinding first = finding(same.get(0), Layer.TRUST, false, false);
                    String others = same.size() == 1 ? "" : "; the same holds for " + (same.size() - 1) + " more";
                    return new DiagnosticFinding(
                            new CheckResult(first.outcome(), first.description() + others, first.remedy()),
                            first.layer(),
                            Set.of(),
                            Set.of());
                })
                .toList();
    }

    private static DiagnosticFinding finding(
            LatestExternalCheckResults.Reported each, Layer layer, boolean isOutage, boolean provesLogins) {
        return switch (each.check().outcome()) {
            case VERIFIED -> DiagnosticFinding.verified(layer, provesLogins ? LOGINS : Set.of(), each.description());
            case NOT_VERIFIED ->
                DiagnosticFinding.notVerified(
                        layer,
                        each.check().subject() == Subject.DOMAIN ? LOGINS : Set.of(),
                        each.description(),
                        each.check().remedy());
            case FAILED ->
                new DiagnosticFinding(
                        layer,
                        isOutage ? LOGINS : Set.of(),
                        each.description(),
                        each.check().remedy());
        };
    }

    private static @Nullable ExternalTrafficObservation latest(
            List<NodeReachabilityObservations> nodes, ExternalTrafficObservation.Kind kind) {
        return nodes.stream()
                .flatMap(node -> node.latest(kind, 0).stream())
                .min(Comparator.comparing(ExternalTrafficObservation::age))
                .orElse(null);
    }
}
