package org.trestle.operations.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.operations.dns.ExpectedRecords.ClusterTopology;
import org.trestle.operations.dns.ExpectedRecords.Floating;
import org.trestle.operations.dns.ExpectedRecords.Node;
import org.trestle.operations.dns.ExpectedRecords.Relay;
import org.trestle.operations.dns.ExpectedRecords.ZoneRecord;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.settings.LocalDnsSettings;

/** Publishes the expected records of two nodes with IPv4 and IPv6, with one change each time. */
final class AddressRecordLinterTest {
    private static ClusterTopology cluster(boolean floating, String relayName) {
        List<Node> nodes = IntStream.of(1, 2)
                .mapToObj(n -> new Node(
                                "xmpp" + n,
                                "10.0.0.1" + n,
                                5222,
                                new Relay("10.0.0.1" + n, 3478, 5349, "fd00::1" + n, n == 1 ? relayName : ""),
                                false,
                                null)
                        .withAddresses(
                                List.of("10.0.0.1" + n, "fd00::1" + n),
                                floating
                                        ? new Floating(List.of("10.0.0.3" + n, "fd00::3" + n), List.of())
                                        : Floating.NONE))
                .toList();
        return new ClusterTopology(List.of("example.com"), nodes, 5223, 0, 8443, List.of(), 0);
    }

    private static Stream<String> zone(ClusterTopology cluster) {
        return ExpectedRecords.lines(cluster).stream().map(ZoneRecord::toString);
    }

    private static List<String> findings(ClusterTopology cluster, Stream<String> zone) {
        FakeZones zones = new FakeZones().server("10.0.0.53", zone.toArray(String[]::new));
        SrvRepliesByResolver survey = SrvRepliesByResolver.of(
                        zones.resolver(() -> LocalDnsSettings.SYSTEM_DEFAULT),
                        ExpectedRecords.services(cluster),
                        AddressRecordLinter.relayHosts(cluster))
                .toCompletableFuture()
                .join();
        return AddressRecordLinter.findings(survey, cluster).stream()
                .map(DiagnosticFinding::description)
                .toList();
    }

    @Test
    void theFloatingAddressesMayBePublishedInAnyOrder() {
        ClusterTopology cluster = cluster(true, "turn-xmpp1.example.com");
        assertEquals(List.of(), findings(cluster, zone(cluster)));
        assertEquals(
                List.of(),
                findings(
                        cluster,
                        zone(cluster)
                                .map(line -> line.endsWith("31")
                                        ? line.replaceFirst("31$", "32")
                                        : line.replaceFirst("32$", "31"))));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            10.0.0.31 | 10.0.0.11 | xmpp1.example.com leads to the fixed address 10.0.0.11 instead of a floating one
            fd00::31  | fd00::11  | xmpp1.example.com leads to the fixed address fd00::11 instead of a floating one
            fd00::31  | fd00::99  | xmpp1.example.com also leads to fd00::99, which is not a known address
            fd00::31  |           | no SRV target leads to the floating address fd00::31
            10.0.0.31 |           | no SRV target leads to the floating address 10.0.0.31
            10.0.0.31 | 10.0.0.32 | no SRV target leads to the floating address 10.0.0.31
            10.0.0.11 | 10.0.0.31 | turn-xmpp1.example.com, the name of the relay of xmpp1, leads to 10.0.0.31
            fd00::11  |           | turn-xmpp1.example.com, the name of the relay of xmpp1, leads to 10.0.0.11
            """)
    void eachWrongOrMissingAddressIsReported(String right, String published, String finding) {
        ClusterTopology cluster = cluster(true, "");
        List<String> found = findings(
                cluster,
                zone(cluster)
                        .filter(line -> published != null || !line.endsWith(right))
                        .map(line -> published == null ? line : line.replace(right, published)));
        assertEquals(1, found.size(), found::toString);
        assertTrue(found.get(0).startsWith(finding), found::toString);
    }

    @Test
    void aRelayThatIsConfiguredWithAFloatingNameIsReported() {
        ClusterTopology cluster = cluster(true, "xmpp1.example.com");
        List<String> found = findings(cluster, zone(cluster));
        assertEquals(1, found.size(), found::toString);
        assertTrue(found.get(0).startsWith("the relay of xmpp1 is offered as xmpp1.example.com"), found::toString);
    }

    @Test
    void withoutFloatingAddressesAaaaRecordsAreOptionalButMustBeRight() {
        ClusterTopology cluster = cluster(false, "");
        List<String> optional = ExpectedRecords.optionalLines(cluster).stream()
                .map(ZoneRecord::toString)
                .toList();
        assertEquals(2, optional.size());
        assertEquals(List.of(), findings(cluster, zone(cluster)));
        assertEquals(List.of(), findings(cluster, Stream.concat(zone(cluster), optional.stream())));
        assertEquals(
                List.of(
                        "xmpp1.example.com also leads to fd00::99, which is not a known address of any node of this cluster"),
                findings(
                        cluster,
                        Stream.concat(zone(cluster), Stream.of(optional.get(0).replace("::11", "::99")))));
    }
}
