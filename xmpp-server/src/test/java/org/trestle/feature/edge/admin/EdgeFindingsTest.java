package org.trestle.feature.edge.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.admin.alarm.Alarm;
import org.trestle.edge.protocol.AdvertisedEdgeConfig;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.EdgeStatusReport.Activity;
import org.trestle.edge.protocol.EdgeStatusReport.RelayState;
import org.trestle.edge.protocol.TunnelIdentity;
import org.trestle.feature.edge.EdgeRecord;
import org.trestle.feature.edge.link.LinkFailure;
import org.trestle.feature.edge.link.LinkState;
import org.trestle.net.ServerIdentity;
import org.trestle.operations.diagnostics.doctor.DoctorReport;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.Certificates;
import org.trestle.turn.credentials.CredentialSnapshot;
import org.trestle.turn.credentials.TurnRestSharedSecret;
import org.trestle.turn.probe.AllocationProbe;

/** Introduces one fault at a time into the evidence of a working edge, and checks the finding that the doctor ranks first. */
final class EdgeFindingsTest {
    private static final Instant NOW = Instant.now();
    private static final EdgeRecord EDGE = new EdgeRecord(
            "dmz",
            new InetSocketAddress("10.0.1.5", 5291),
            "00",
            TunnelIdentity.create("cluster", new SecureRandom()),
            false);
    private static final CredentialSnapshot KEYS =
            new CredentialSnapshot(Map.of(), List.of(new TurnRestSharedSecret(2, "key", NOW, null)), Map.of());

    private @Nullable LinkFailure failure;
    private Duration clockOffset = Duration.ZERO;
    private String reloadWarning = "";
    private String publicAddress = "203.0.113.5";
    private List<Integer> epochs = List.of(2);
    private List<Activity> arrivals = List.of(seen("https"), seen("client"));
    private List<Activity> sightings = List.of(seen(RelayState.UDP_CLIENTS), seen(RelayState.PEERS));
    private List<Activity> unpublished = List.of();
    private AllocationProbe.@Nullable Result probe = new AllocationProbe.Result(true, 1, null, 0, "");
    private Map<String, ServerIdentity> published = Map.of();
    private final Map<String, List<InetAddress>> dns = new HashMap<>();

    private static Activity seen(String label) {
        return new Activity(label, "198.51.100.7", 1, 1000);
    }

    private static InetAddress address(String literal) {
        return new InetSocketAddress(literal, 0).getAddress();
    }

    private static ServerIdentity selfSigned(String name) {
        Certificates.KeyAndCertificate made =
                Certificates.selfSigned(CertificateSubject.of(List.of(name)), NOW, new SecureRandom());
        return new ServerIdentity(made.key(), List.of(made.certificate()), "key", "crt", null);
    }

    private AdvertisedEdgeConfig profile() {
        return new AdvertisedEdgeConfig(
                address(publicAddress), 443, 5222, 80, 3478, 0, "turn.example.net", 24000, 29999, 3000, 0, "", "");
    }

    private EdgeStatusReport report() {
        return new EdgeStatusReport(
                arrivals,
                unpublished,
                List.of(),
                Map.of(),
                new RelayState(true, Map.of(), 0, 0, epochs, sightings, "", List.of()),
                List.of(),
                reloadWarning);
    }

    private EdgeStatusSnapshot edge() {
        boolean up = failure == null;
        Duration age = Duration.ofMinutes(1);
        return new EdgeStatusSnapshot(
                new LinkState(EDGE, up, age, profile(), failure, Duration.ZERO, clockOffset, up, 0),
                List.of(new EdgeStatusSnapshot.Tunnel("xmpp1", up, true, age, Duration.ZERO, 0, failure)),
                up ? report() : null);
    }

    private DiagnosticFinding first() {
        List<DiagnosticFinding> all = new ArrayList<>(EdgeTunnelDiagnostics.of(List.of(edge())));
        new PublicHostnameDiagnostics(
                        List.of(edge()), published, List.of("xmpp1.example.com"), List.of("example.com"), dns, NOW)
                .all().stream()
                        .filter(finding -> !finding.description().startsWith("no name is published"))
                        .forEach(all::add);
        if (failure == null) {
            all.addAll(EdgeTurnRelayDiagnostics.of(edge(), profile(), report(), KEYS, probe));
        }
        // These two findings come from the checks of reachability, which OutsideEvidenceTest covers.
        all.add(DiagnosticFinding.verified(
                DiagnosticFinding.Layer.LOGIN, Set.of(HealthCheckCategory.LOGINS), "a user logged in"));
        all.add(DiagnosticFinding.verified(
                DiagnosticFinding.Layer.NETWORK, Set.of(HealthCheckCategory.MEDIA), "the relay ports are open"));
        return new DoctorReport(all, false).checks().get(0);
    }

    private void assertFirst(CheckOutcome outcome, String description) {
        DiagnosticFinding first = first();
        assertTrue(first.description().contains(description), first.description());
        assertEquals(outcome, first.outcome());
    }

    @Test
    void aPendingRestartIsAWarning() {
        reloadWarning = "a restart of the edge is pending";

        assertFirst(CheckOutcome.FAILED, "the edge dmz reports: a restart of the edge is pending");
        assertEquals(Set.of(), first().stops());
    }

    @Test
    void aWorkingEdgeIsVerified() {
        assertEquals(CheckOutcome.VERIFIED, first().outcome());
    }

    @Test
    void aLostTunnelIsAnOutageOnlyWithoutAnotherEdgeAndRaisesAnAlarm() {
        EdgeStatusSnapshot working = edge();
        failure = new LinkFailure(LinkFailure.Kind.TIMED_OUT, "timed out");

        assertFirst(
                CheckOutcome.FAILED,
                "outside clients cannot connect: the tunnel from xmpp1 to edge dmz (10.0.1.5:5291) timed out");
        assertEquals(
                List.of(Set.of()),
                EdgeTunnelDiagnostics.of(List.of(working, edge())).stream()
                        .map(DiagnosticFinding::stops)
                        .toList());
        assertEquals(
                List.of(EdgeAlarms.EDGE_UNREACHABLE),
                new EdgeAlarms("xmpp1", () -> List.of(working.link(), edge().link()))
                        .now().stream().map(Alarm::type).toList());
    }

    @Test
    void anInnerNameResolvesToTheEdge() {
        dns.put("xmpp1.example.com", List.of(address(publicAddress)));
        assertFirst(CheckOutcome.FAILED, "the inner name xmpp1.example.com resolves to edge dmz");
    }

    @Test
    void anUnpublishedNameOfThisSiteOutranksACertificateButThatOfAScannerDoesNot() {
        published = Map.of("join.example.net", selfSigned("join.example.net"));
        unpublished = List.of(seen("scanner.invalid"));
        assertFirst(CheckOutcome.FAILED, "it is self-signed");

        unpublished = List.of(seen("scanner.invalid"), seen("meet.example.net"));
        assertFirst(CheckOutcome.FAILED, "unpublished name \"meet.example.net\"");
    }

    @Test
    void theCertificateLacksThePublishedName() {
        published = Map.of("join.example.net", selfSigned("other.example.net"));
        assertFirst(CheckOutcome.FAILED, "other.example.net");
    }

    @Test
    void theEdgeLacksTheNewestKey() {
        epochs = List.of(1);
        assertFirst(CheckOutcome.FAILED, "the nodes use the key epoch 2");
    }

    @Test
    void aWrongClockExplainsRefusedCredentials() {
        probe = new AllocationProbe.Result(false, 1, null, 401, "401");
        assertFirst(CheckOutcome.FAILED, "refuses the cluster's credentials");

        clockOffset = Duration.ofHours(13);
        assertFirst(CheckOutcome.FAILED, "the clock of edge dmz is 13 h 0 min ahead");
    }

    @Test
    void theInnerUdpPortIsBlocked() {
        probe = new AllocationProbe.Result(false, -1, null, 0, "no answer");
        assertFirst(CheckOutcome.FAILED, "UDP port 3478 of the inner address 10.0.1.5 of edge dmz is blocked");

        probe = null;
        assertFirst(CheckOutcome.NOT_VERIFIED, "did not finish");
    }

    @Test
    void thePublicAddressIsMissingOrContradictsDns() {
        publicAddress = "10.0.2.5";
        assertFirst(CheckOutcome.FAILED, "advertises the private address 10.0.2.5");

        publicAddress = "203.0.113.6";
        dns.put("turn.example.net", List.of(address("203.0.113.5")));
        assertFirst(CheckOutcome.FAILED, "it advertises 203.0.113.6, but turn.example.net resolves to 203.0.113.5");
    }

    @Test
    void withoutOutsideTrafficNothingIsReportedAsWorking() {
        sightings = List.of();
        arrivals = List.of();
        assertFirst(CheckOutcome.NOT_VERIFIED, "no outside client has reached port 443");
    }
}
