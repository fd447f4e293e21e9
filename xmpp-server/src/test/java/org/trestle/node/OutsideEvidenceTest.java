package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.feature.reachability.EdgeProbeTargets;
import org.trestle.feature.reachability.ExternalTrafficObservation;
import org.trestle.feature.reachability.ObservedRelay;
import org.trestle.feature.reachability.OutsideCheck;
import org.trestle.feature.reachability.OutsideReport;
import org.trestle.feature.reachability.admin.FakeReachability;
import org.trestle.feature.turn.checks.RelayPathChecks;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.RecordingTerminal;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;

/** The rules by which traffic and reports count as evidence. {@code OutsideDiagnosisIT} plays them on a real network. */
final class OutsideEvidenceTest {
    private static final String OUTSIDE = "198.51.100.7";

    @TempDir
    Path data;

    private FakeNode node;
    private FakeReachability outside;

    @BeforeEach
    void start() throws IOException {
        node = new FakeNode(data);
        outside = node.outside;
    }

    private CheckOutcome outcome(HealthCheckCategory function) throws ConsoleException {
        return CheckOutcome.worst(outside.subsystem().findings().stream()
                .filter(finding -> finding.functions().contains(function))
                .map(DiagnosticFinding::outcome));
    }

    private String report(String from, Duration age, OutsideCheck check) throws IOException {
        String code = new OutsideReport(from, FakeReachability.NOW.minus(age), Duration.ZERO, List.of(check)).encode();
        RecordingTerminal terminal = new RecordingTerminal();
        node.commands().run(new CommandLineInvocation("probe", List.of("report", code)), terminal);
        return terminal.shown();
    }

    private OutsideCheck udpBlocked() {
        return RelayPathChecks.listener(outside.relayHost, 3478, true, false);
    }

    @Test
    void trafficFromInsideOrFromTheClusterItselfProvesNothing() throws Exception {
        for (String source : List.of("10.61.7.9", "127.0.0.1", "fe80::1", "fd00::9", outside.relayHost)) {
            outside.call(source);
        }
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.MEDIA));
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.LOGINS));
    }

    @Test
    void theListeningPortAloneDoesNotProveMedia() throws Exception {
        outside.allocate(OUTSIDE);
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.MEDIA));
    }

    @Test
    void evidenceExpires() throws Exception {
        outside.call(OUTSIDE);
        assertEquals(CheckOutcome.VERIFIED, outcome(HealthCheckCategory.MEDIA));
        outside.advance(Duration.ofMinutes(61));
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.MEDIA));
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.LOGINS));
    }

    @Test
    void aNewPublicAddressNeedsNewEvidence() throws Exception {
        outside.call(OUTSIDE);
        outside.relayHost = "203.0.113.2";
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.MEDIA));
    }

    @Test
    void aPrivateRelayAddressFailsOnceOutsideUsersExist() throws Exception {
        outside.relayHost = "10.61.7.1";
        outside.login("10.61.7.9");
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.MEDIA));
        assertEquals(CheckOutcome.VERIFIED, outcome(HealthCheckCategory.LOGINS));
        outside.login(OUTSIDE);
        assertEquals(CheckOutcome.FAILED, outcome(HealthCheckCategory.MEDIA));
    }

    @Test
    void theNewerOfTrafficAndAFailedProbeDecides() throws Exception {
        outside.call(OUTSIDE);
        outside.advance(Duration.ofMinutes(1));
        report(OUTSIDE, Duration.ZERO, udpBlocked());
        assertEquals(CheckOutcome.FAILED, outcome(HealthCheckCategory.MEDIA));
        outside.advance(Duration.ofMinutes(1));
        outside.call(OUTSIDE);
        assertEquals(CheckOutcome.VERIFIED, outcome(HealthCheckCategory.MEDIA));
    }

    @Test
    void theTrafficOfAProbeIsNoEvidence() throws Exception {
        outside.probeTraffic(OUTSIDE);
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.MEDIA));
        report(OUTSIDE, Duration.ZERO, udpBlocked());
        outside.advance(Duration.ofMinutes(1));
        outside.probeTraffic(OUTSIDE);
        assertEquals(CheckOutcome.FAILED, outcome(HealthCheckCategory.MEDIA));
    }

    @ParameterizedTest
    @CsvSource({"1, 1, VERIFIED", "1, 61, NOT_VERIFIED", "61, 1, NOT_VERIFIED"})
    void anEdgeNeedsRecentEvidenceForItsUdpPortAndItsRelayPorts(int udpMinutes, int rangeMinutes, CheckOutcome expected)
            throws Exception {
        List<ExternalTrafficObservation> traffic = List.of(
                new ExternalTrafficObservation(
                        ExternalTrafficObservation.Kind.TURN_UDP, 3478, OUTSIDE, "", Duration.ofMinutes(udpMinutes)),
                new ExternalTrafficObservation(
                        ExternalTrafficObservation.Kind.RELAY_RANGE, 0, OUTSIDE, "", Duration.ofMinutes(rangeMinutes)));
        outside.relayHost = "10.61.7.1";
        outside.edges = new EdgeProbeTargets() {
            @Override
            public boolean exist() {
                return true;
            }

            @Override
            public List<ObservedRelay> observedRelays() {
                return List.of(new ObservedRelay("edge dmz", true, "203.0.113.5", 3478, List.of(443), "1-2", traffic));
            }
        };
        outside.participant(OUTSIDE, "transport='relay-tcp' relay='203.0.113.5:443' received='900'");
        assertEquals(expected, outcome(HealthCheckCategory.MEDIA));
    }

    @Test
    void aParticipantVerifiesTheUdpPortButDoesNotOverruleAFailedProbe() throws Exception {
        String relayed = "transport='relay-udp' relay='203.0.113.1:3478' received='900'";
        report(OUTSIDE, Duration.ZERO, rangeOpen());
        outside.participant("10.61.7.9", relayed);
        outside.participant(OUTSIDE, relayed.replace("900", "0"));
        outside.participant(OUTSIDE, relayed.replace("113.1", "113.2"));
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.MEDIA));
        outside.participant(OUTSIDE, relayed);
        assertEquals(CheckOutcome.VERIFIED, outcome(HealthCheckCategory.MEDIA));
        report(OUTSIDE, Duration.ZERO, udpBlocked());
        outside.advance(Duration.ofMinutes(1));
        outside.participant(OUTSIDE, relayed);
        assertEquals(CheckOutcome.FAILED, outcome(HealthCheckCategory.MEDIA));
    }

    @Test
    void aRelayedCallVerifiesMediaAlthoughTheRelayPortsAreUntested() throws Exception {
        outside.participant(OUTSIDE, "transport='relay-udp' relay='203.0.113.1:3478' received='900'");

        assertEquals(CheckOutcome.VERIFIED, outcome(HealthCheckCategory.MEDIA));
        assertTrue(outside.subsystem().findings().stream()
                .anyMatch(finding -> finding.outcome() == CheckOutcome.NOT_VERIFIED
                        && finding.description().contains("the relay ports")));
    }

    @Test
    void participantsWithoutMediaOutweighEarlierTrafficUntilMediaFlowsAgain() throws Exception {
        outside.call(OUTSIDE);
        outside.participant("198.51.100.1", "transport='none'");
        assertEquals(CheckOutcome.VERIFIED, outcome(HealthCheckCategory.MEDIA), "this participant is merely alone");
        outside.participant("198.51.100.1", "transport='none' failures='1'");
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.MEDIA));
        outside.participant("198.51.100.2", "transport='none' failures='1'");
        assertEquals(CheckOutcome.FAILED, outcome(HealthCheckCategory.MEDIA));
        outside.advance(Duration.ofMinutes(1));
        outside.participant(OUTSIDE, "transport='direct' received='900'");
        assertEquals(CheckOutcome.VERIFIED, outcome(HealthCheckCategory.MEDIA));
    }

    @Test
    void severalParticipantsWithoutUdpCastDoubtUntilAProbeSucceeds() throws Exception {
        outside.call(OUTSIDE);
        outside.participant("198.51.100.1", "transport='relay-tls' received='900'");
        assertEquals(CheckOutcome.VERIFIED, outcome(HealthCheckCategory.MEDIA));
        outside.participant("198.51.100.2", "transport='relay-tcp' received='900'");
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.MEDIA));
        report(OUTSIDE, Duration.ZERO, rangeOpen());
        assertEquals(CheckOutcome.VERIFIED, outcome(HealthCheckCategory.MEDIA));
    }

    private OutsideCheck rangeOpen() {
        return RelayPathChecks.roundTrips(outside.relayHost, "24000-29999", 4, List.of());
    }

    @Test
    void reportsFromInsideAndOldReportsAreRefused() throws Exception {
        assertTrue(report("192.168.1.5", Duration.ZERO, udpBlocked()).contains("is inside the site"));
        assertTrue(report(OUTSIDE, Duration.ofHours(2), udpBlocked()).contains("run the probe again"));
        assertEquals(CheckOutcome.NOT_VERIFIED, outcome(HealthCheckCategory.MEDIA));
    }

    @Test
    void manySendersDoNotMakeTheEvidenceGrow() throws Exception {
        outside.call(OUTSIDE);
        int findings = outside.subsystem().findings().size();
        for (int i = 0; i < 5000; i++) {
            outside.call("198.51." + i / 250 + "." + i % 250);
        }
        assertEquals(findings, outside.subsystem().findings().size());
    }
}
