package org.trestle.feature.edge.admin;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.EdgeStatusReport.Activity;
import org.trestle.net.peer.AddressScope;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.TurnRestSharedSecret;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.probe.AllocationProbe;
import org.trestle.turn.relay.RelayRefusal;

/**
 * The doctor's findings about the TURN relay of one edge. Whether outside clients reach it is evaluated in
 * {@code reachability.admin}, like the same question for the nodes' relays.
 */
final class EdgeTurnRelayDiagnostics {
    private static final Set<HealthCheckCategory> MEDIA = Set.of(HealthCheckCategory.MEDIA);

    /**
     * The causes of refused TURN credentials that are reported as findings. Causes that anyone on the internet can
     * trigger, such as a wrong password, are excluded.
     */
    private static final Set<String> CREDENTIAL_CAUSES = Stream.of(
                    RelayRefusal.EXPIRED, RelayRefusal.CLOCK_OFF, RelayRefusal.RETIRED_KEY, RelayRefusal.SWITCHED_OFF)
            .map(RelayEventLogger::label)
            .collect(Collectors.toUnmodifiableSet());

    private final String name;
    private final EdgeStatusSnapshot edge;
    private final AdvertisedEdgeConfig profile;
    private final EdgeStatusReport report;
    private final List<DiagnosticFinding> found = new ArrayList<>();

    private EdgeTurnRelayDiagnostics(EdgeStatusSnapshot edge, AdvertisedEdgeConfig profile, EdgeStatusReport report) {
        this.name = "edge " + edge.edge().name();
        this.edge = edge;
        this.profile = profile;
        this.report = report;
    }

    /**
     * @param keys the cluster's TURN keys
     * @param probe the result of an allocation on the edge's inner address; null if the probe did not finish
     */
    static List<DiagnosticFinding> of(
            EdgeStatusSnapshot edge,
            AdvertisedEdgeConfig profile,
            EdgeStatusReport report,
            CredentialSnapshot keys,
            AllocationProbe.@Nullable Result probe) {
        EdgeTurnRelayDiagnostics relay = new EdgeTurnRelayDiagnostics(edge, profile, report);
        if (!report.relay().running()) {
            return List.of(new DiagnosticFinding(
                    Layer.SERVICE,
                    Set.of(),
                    "the relay of " + relay.name + " is disabled, so its clients need another TURN server for media",
                    "set trestle.turn.enabled = true on the edge, and restart it"));
        }
        if (relay.keys(keys)) {
            relay.innerPort(probe);
        }
        relay.refusals();
        relay.publicAddress();
        relay.certificate();
        return relay.found;
    }

    /**
     * Returns whether the edge proxy has the key with which the cluster currently issues TURN credentials, and adds a
     * finding if it does not.
     */
    private boolean keys(CredentialSnapshot keys) {
        TurnRestSharedSecret newest = keys.newest();
        if (newest == null || !keys.timeLimited()) {
            found.add(new DiagnosticFinding(
                    Layer.SERVICE,
                    MEDIA,
                    "the relay of " + name
                            + " refuses all credentials: it accepts only time-limited ones, and the cluster issues none",
                    newest == null
                            ? "create a key with \"turn credentials rotate\""
                            : "run \"turn short_term_credentials_mode enable\""));
            return false;
        }
        if (!report.relay().keyEpochs().contains(newest.epoch())) {
            found.add(
                    new DiagnosticFinding(
                            Layer.LOGIN,
                            MEDIA,
                            "the relay of " + name + " refuses credentials (error 401): it has the key epochs "
                                    + report.relay().keyEpochs() + ", but the nodes use the key epoch "
                                    + newest.epoch(),
                            "a node that serves clients sends the keys within a second; check \"xmpp cluster status\" and \"edge status\""));
            return false;
        }
        return true;
    }

    private void innerPort(AllocationProbe.@Nullable Result probe) {
        String port = "UDP port " + profile.turnPort() + " of the inner address "
                + edge.edge().host() + " of " + name;
        if (probe == null) {
            found.add(DiagnosticFinding.notVerified(
                    Layer.NETWORK, MEDIA, "the test of " + port + " did not finish", "run \"xmpp doctor\" again"));
        } else if (probe.allocated()) {
            found.add(
                    DiagnosticFinding.verified(Layer.NETWORK, Set.of(), "this node has allocated a relay on " + port));
        } else if (probe.answered()) {
            found.add(new DiagnosticFinding(
                    Layer.LOGIN,
                    MEDIA,
                    "the relay of " + name + " refuses the cluster's credentials: " + probe.message(),
                    "\"edge status\" shows the relay's reason"));
        } else {
            found.add(
                    new DiagnosticFinding(
                            Layer.NETWORK,
                            MEDIA,
                            port
                                    + " is blocked: this node gets no answer there, and call bridges and inside clients cannot create relay candidates without it",
                            "in the inner firewall, allow UDP to that port, and its replies, from the nodes, the call bridges and the inside clients"));
        }
    }

    private void refusals() {
        report.relay().refusals().stream()
                .filter(refusals ->
                        CREDENTIAL_CAUSES.contains(refusals.activity().label())
                                && EdgeDiagnostics.isRecent(refusals.activity()))
                .findFirst()
                .ifPresent(
                        refusals -> found.add(
                                new DiagnosticFinding(
                                        // Clients are failing right now, so use a layer that sorts this finding before
                                        // certificate warnings, which are less urgent.
                                        Layer.SERVICE,
                                        Set.of(),
                                        "the relay of " + name + " has refused credentials (error 401, "
                                                + refusals.activity().label() + "), "
                                                + EdgeStatusView.latest(refusals.activity()) + ": " + refusals.detail(),
                                        "the client must request new credentials; if this continues, compare the clocks of the edge and the nodes")));
    }

    private void publicAddress() {
        Activity outsideClient = Stream.concat(report.arrivals().stream(), report.relay().sightings().stream())
                .filter(arrival -> !AddressScope.isInternal(arrival.address()))
                .findFirst()
                .orElse(null);
        if (outsideClient != null && AddressScope.isInternal(profile.publicHost())) {
            found.add(new DiagnosticFinding(
                    Layer.NETWORK,
                    MEDIA,
                    name + " has the wrong public address: it advertises the private address " + profile.publicHost()
                            + " to clients on the internet (" + EdgeStatusView.latest(outsideClient) + ")",
                    EdgeDiagnostics.SET_PUBLIC_ADDRESS));
        }
    }

    private void certificate() {
        if (!report.relay().certificateProblem().isEmpty()) {
            found.add(
                    new DiagnosticFinding(
                            Layer.CERTIFICATE,
                            Set.of(),
                            "browsers cannot use TURN over TLS at " + profile.turnName()
                                    + ", because they refuse the certificate of " + name + ": "
                                    + report.relay().certificateProblem(),
                            "on the edge, set trestle.turn.tls.key and trestle.turn.tls.certificate to a certificate for only that name"));
        }
    }
}
