package org.trestle.operations.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.operations.dns.ExpectedRecords.ClusterTopology;
import org.trestle.operations.dns.ExpectedRecords.Floating;
import org.trestle.operations.dns.ExpectedRecords.Node;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.settings.LocalDnsSettings;

/** Tests that each common mistake in DNS records produces exactly its own finding. */
final class DnsLinterTest {
    private static final ClusterTopology SITE = new ClusterTopology(
            List.of("example.com"),
            List.of(
                    new Node("xmpp1", "10.61.7.1", 5222, null, false, null),
                    new Node("xmpp2", "10.61.7.2", 5222, null, false, null),
                    new Node("xmpp3", "10.61.7.3", 5222, null, false, null)),
            5223,
            0,
            8443,
            List.of(),
            0);

    private static List<DiagnosticFinding> findings(FakeZones zones) {
        return findings(SITE, zones);
    }

    private static List<DiagnosticFinding> findings(ClusterTopology site, FakeZones zones) {
        DnsResolver resolver = zones.resolver(() -> LocalDnsSettings.SYSTEM_DEFAULT);
        SrvRepliesByResolver survey = SrvRepliesByResolver.of(resolver, ExpectedRecords.services(site), List.of())
                .toCompletableFuture()
                .join();
        Map<String, Set<InetAddress>> nodes = ClusterDnsTopologyProvider.addresses(site, resolver);
        return DnsLinter.findings(survey, ExpectedRecords.lines(site), nodes, List.of());
    }

    private static void only(FakeZones zones, Set<HealthCheckCategory> stops, String... parts) {
        List<DiagnosticFinding> found = findings(zones);
        assertEquals(1, found.size(), () -> found.toString());
        assertEquals(stops, found.get(0).stops());
        for (String part : parts) {
            assertTrue(
                    (found.get(0).description() + "\n" + found.get(0).remedy()).contains(part), () -> found.toString());
        }
    }

    @Test
    void aFloatingAddressReplacesOnlyTheAddressForClients() {
        List<Node> nodes = List.of(
                new Node("a", "10.61.7.1", 5222, new ExpectedRecords.Relay("10.61.7.1", 3478, 0, "", ""), false, null)
                        .withAddresses(List.of(), new Floating(List.of("10.61.7.11"), List.of())),
                new Node("b", "b.example.com", 5222, null, false, null)
                        .withAddresses(List.of(), new Floating(List.of("10.61.7.12"), List.of())));
        assertEquals(
                List.of("a.example.com. 10.61.7.11", "turn-a.example.com. 10.61.7.1"),
                ExpectedRecords.lines(new ClusterTopology(List.of("example.com"), nodes, 5223, 0, 8443, List.of(), 0))
                        .stream()
                        .filter(line -> line.type().equals("A"))
                        .map(line -> line.owner() + " " + line.data())
                        .toList());
        assertFalse(nodes.get(1).isPublishedAsFloating(), "the name of a cluster address does not move");
    }

    @Test
    void theRecordsForASiteSendItsClientsToItsNodesFirst() {
        List<ExpectedRecords.Node> nodes = List.of(
                new ExpectedRecords.Node("a", "a.example.com", 5222, null, false, null),
                new ExpectedRecords.Node("b", "b.example.com", 5222, null, true, null));
        assertEquals(
                List.of(
                        "0 1 5222 a.example.com.",
                        "10 1 5222 b.example.com.",
                        "5 1 443 a.example.com.",
                        "15 1 443 b.example.com."),
                ExpectedRecords.lines(new ExpectedRecords.ClusterTopology(
                                List.of("example.com"), nodes, 5223, 443, 0, List.of(), 0))
                        .stream()
                        .filter(line -> line.owner().startsWith("_xmpps-client."))
                        .map(ExpectedRecords.ZoneRecord::data)
                        .toList());
    }

    @Test
    void theRecordsUseThePublicNameOfANode() {
        ExpectedRecords.Relay relay = new ExpectedRecords.Relay("203.0.113.2", 3478, 0, "", "");
        ClusterTopology site = new ClusterTopology(
                List.of("example.com"),
                List.of(
                        new Node("vm-1", "10.61.7.1", 5222, null, false, "chat1.example.net"),
                        new Node("vm-2", "vm-2.internal", 5222, relay, false, "chat2.example.net")),
                5223,
                0,
                8443,
                List.of(),
                0);
        assertEquals(
                List.of(
                        "0 1 5222 chat1.example.net.",
                        "0 1 5222 vm-2.internal.",
                        "chat1.example.net. 10.61.7.1",
                        "turn-vm-2.example.com. 203.0.113.2"),
                clientRecords(ExpectedRecords.lines(site)));
        assertEquals(
                List.of(
                        "0 1 5222 chat1.example.net.",
                        "0 1 5222 chat2.example.net.",
                        "chat1.example.net. 10.61.7.1",
                        "chat2.example.net. 203.0.113.2"),
                clientRecords(ExpectedRecords.publicLines(site)));
    }

    private static List<String> clientRecords(List<ExpectedRecords.ZoneRecord> lines) {
        return lines.stream()
                .filter(line -> line.type().equals("A") || line.owner().startsWith("_xmpp-client."))
                .map(line -> (line.type().equals("A") ? line.owner() + " " : "") + line.data())
                .toList();
    }

    @Test
    void correctZoneHasNoFindings() {
        assertEquals(List.of(), findings(new FakeZones().server("10.0.0.53", FakeZones.correctZone())));
    }

    @Test
    void recordsThatAreMissing() {
        only(
                new FakeZones().server("10.0.0.53", FakeZones.correctZone("_xmpp-component.*", "")),
                Set.of(HealthCheckCategory.BRIDGES),
                "_xmpp-component._tcp.example.com has no SRV record: the resolver 10.0.0.53 says NXDOMAIN",
                "300 IN SRV  0 1 5223 xmpp3.example.com.");
    }

    @Test
    void clientsFallBackToTheDomainAddress() {
        String[] zone =
                FakeZones.correctZone("_xmpp-client.*xmpp1.*", "example.com. 300 IN A 10.61.7.1", "_xmpp-client.*", "");
        only(new FakeZones().server("10.0.0.53", zone), Set.of(), "clients know only 10.61.7.1 ");
    }

    @Test
    void oneWrongPortAmongRightOnes() {
        only(
                new FakeZones().server("10.0.0.53", FakeZones.correctZone("5223 xmpp2", "5222 xmpp2")),
                Set.of(),
                "(0 1 5222 xmpp2.example.com) names port 5222, which should be 5223");
    }

    @Test
    void recordsMayNameTheSharedPortAlone() {
        ClusterTopology site = new ClusterTopology(SITE.domains(), SITE.nodes(), 5223, 443, 8443, List.of(), 0);
        assertEquals(
                List.of(),
                findings(site, new FakeZones().server("10.0.0.53", FakeZones.correctZone(" 5222 ", " 443 "))));
    }

    @Test
    void directTlsRecordsSufficeForLogins() {
        only(
                new FakeZones().server("10.0.0.53", FakeZones.correctZone("_xmpp-client", "_xmpps-client")),
                Set.of(),
                "only clients that use direct TLS");
    }

    @Test
    void onlyWrongPorts() {
        List<DiagnosticFinding> found =
                findings(new FakeZones().server("10.0.0.53", FakeZones.correctZone(" 5222 ", " 5209 ")));
        assertEquals(3, found.size());
        found.forEach(each -> assertEquals(Set.of(HealthCheckCategory.LOGINS), each.stops()));
    }

    @Test
    void aTargetWithoutAnAddress() {
        only(
                new FakeZones().server("10.0.0.53", FakeZones.correctZone("xmpp3.example.com. 300 IN A.*", "")),
                Set.of(),
                "names a host that has no address: xmpp3.example.com",
                "300 IN A    10.61.7.3");
    }

    @Test
    void aTargetThatIsAnAlias() {
        String[] zone = FakeZones.correctZone(
                "^xmpp3.example.com. 300 IN A.*", "xmpp3.example.com. 300 IN CNAME xmpp2.example.com.");
        only(new FakeZones().server("10.0.0.53", zone), Set.of(), "names an alias (CNAME)");
    }

    @Test
    void aTargetElsewhere() {
        only(
                new FakeZones().server("10.0.0.53", FakeZones.correctZone("A 10.61.7.3", "A 203.0.113.9")),
                Set.of(),
                "leads to 203.0.113.9, which is not a known address of any node of this cluster");
    }

    @Test
    void aNodeThatIsLeftOut() {
        only(
                new FakeZones().server("10.0.0.53", FakeZones.correctZone("_xmpp-client.*xmpp3.*", "")),
                Set.of(),
                "no record of _xmpp-client._tcp.example.com leads to xmpp3");
    }

    @Test
    void aTtlOfADay() {
        only(
                new FakeZones()
                        .server(
                                "10.0.0.53",
                                FakeZones.correctZone(
                                        "_xmpp-client._tcp.example.com. 300", "_xmpp-client._tcp.example.com. 86400")),
                Set.of(),
                "_xmpp-client._tcp.example.com may be cached for 1 d 0 h (TTL 86400)",
                "TTL of 300");
    }

    @Test
    void aResolverWithAStaleAnswer() {
        only(
                new FakeZones()
                        .server("10.0.0.53", FakeZones.correctZone())
                        .server("10.0.1.53", FakeZones.correctZone("_xmpp-client.*xmpp3.*", "")),
                Set.of(),
                "resolvers disagree about _xmpp-client._tcp.example.com: 10.0.0.53 says",
                "10.0.1.53 says",
                "; 10.0.1.53 has a stale answer, and caches it for up to 5 min",
                "flush the cache of that resolver");
    }

    @Test
    void anUnreachableResolver() {
        FakeZones zones =
                new FakeZones().server("10.0.0.53", FakeZones.correctZone()).silent("10.0.1.53");
        only(zones, Set.of(), "the resolver 10.0.1.53 does not answer", "check that it is running");
    }

    @Test
    void aResolverThatRefuses() {
        FakeZones zones = new FakeZones()
                .server("10.0.0.53", FakeZones.correctZone())
                .server("10.0.1.53")
                .failing("10.0.1.53", 99);
        only(
                zones,
                Set.of(),
                "the resolver 10.0.1.53 answers every query with SERVFAIL",
                "allow this host to query it");
    }

    @Test
    void aResolverThatFailsIntermittently() {
        only(
                new FakeZones()
                        .server("10.0.0.53", FakeZones.correctZone())
                        .server("10.0.1.53", FakeZones.correctZone())
                        .failing("10.0.1.53", 2),
                Set.of(),
                "the resolver 10.0.1.53 fails intermittently: 2 of 4 queries for _xmpp-client._tcp.example.com (SERVFAIL)");
    }
}
