package org.trestle.operations.diagnostics.probe;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.trestle.admin.dns.DnsResolver;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.net.dns.DnsClient;
import org.trestle.net.dns.ResolvConf;
import org.trestle.operations.sessions.FakeNodeRpc;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.query.TestMembers;
import org.trestle.runtime.settings.LocalDnsSettings;

/** Tests three nodes that probe each other's ports. */
final class PortProbeTest {
    private static final NodeId ONE = new NodeId("1f00000000000001");
    private static final NodeId TWO = new NodeId("2f00000000000002");
    private static final NodeId THREE = new NodeId("3f00000000000003");

    /** The endpoints that each node cannot reach, as address:port. */
    private final Set<String> one = new HashSet<>();

    private final Set<String> two = new HashSet<>();
    private final Set<String> three = new HashSet<>();
    private final Map<NodeId, Boolean> open = new HashMap<>();
    private final Map<NodeId, Integer> shared = new HashMap<>();
    private boolean bridgesConnected;

    private PortProbe node(NodeId self, FakeNodeRpc questions, Set<String> shut) {
        Cluster cluster = TestMembers.cluster(self, questions, ONE, TWO, THREE);
        return new PortProbe(
                new PortProbe.Parts(
                        cluster,
                        new DnsResolver(
                                () -> LocalDnsSettings.SYSTEM_DEFAULT, () -> ResolvConf.of(List.of()), new DnsClient()),
                        5223,
                        shared.getOrDefault(self, 0),
                        () -> open.getOrDefault(self, true),
                        () -> bridgesConnected,
                        Runnable::run),
                places -> {
                    Map<InetSocketAddress, String> met = new HashMap<>();
                    places.stream()
                            .filter(place -> shut.contains(place.getAddress().getHostAddress() + ":" + place.getPort()))
                            .forEach(place -> met.put(place, "no answer"));
                    return met;
                });
    }

    private List<DiagnosticFinding> seen() {
        FakeNodeRpc second = new FakeNodeRpc(Map.of());
        FakeNodeRpc third = new FakeNodeRpc(Map.of());
        node(TWO, second, two);
        node(THREE, third, three);
        return node(ONE, new FakeNodeRpc(Map.of(TWO, second, THREE, third)), one)
                .check()
                .toCompletableFuture()
                .join();
    }

    @Test
    void aPortIsBlockedWhenNoNodeCanConnect() {
        assertEquals(List.of(), seen());
        two.add("10.61.7.1:5222");
        assertEquals(List.of(), seen(), "the third node can still connect");
        three.add("10.61.7.1:5222");
        DiagnosticFinding finding = seen().get(0);
        assertEquals("no other node can reach port 5222 of node1: no answer", finding.description());
        assertEquals(Set.of(HealthCheckCategory.LOGINS), finding.stops());
        open.put(ONE, false);
        assertEquals(List.of(), seen(), "XMPP is disabled on that node");
    }

    @Test
    void aBlockedPortOnAnotherNodeDoesNotStopThisOne() {
        one.add("10.61.7.3:5222");
        two.add("10.61.7.3:5222");
        DiagnosticFinding finding = seen().get(0);
        assertEquals("no other node can reach port 5222 of node3: no answer", finding.description());
        assertEquals(Set.of(), finding.stops());
    }

    @Test
    void connectedCallBridgesProveThatThePortIsReachable() {
        two.add("10.61.7.1:5223");
        three.add("10.61.7.1:5223");
        assertEquals(Set.of(HealthCheckCategory.BRIDGES), seen().get(0).stops());
        bridgesConnected = true;
        assertEquals(Set.of(), seen().get(0).stops());
    }

    @Test
    void theSharedPortAloneSufficesForLogins() {
        two.addAll(Set.of("10.61.7.1:5222", "10.61.7.1:5223"));
        three.addAll(two);
        shared.put(ONE, 443);
        assertEquals(Set.of(HealthCheckCategory.LOGINS), seen().get(0).stops(), "the shared port has not been probed");
        shared.put(TWO, 443);
        assertEquals(Set.of(), seen().get(0).stops());
        assertEquals(
                "no other node can reach port 5222 of node1: no answer; users can connect through the shared port of node1",
                seen().get(0).description());
        assertEquals(
                Set.of(HealthCheckCategory.BRIDGES),
                seen().get(1).stops(),
                "the shared port does not serve call bridges");
        two.add("10.61.7.1:443");
        assertEquals(Set.of(HealthCheckCategory.LOGINS), seen().get(0).stops());
    }
}
