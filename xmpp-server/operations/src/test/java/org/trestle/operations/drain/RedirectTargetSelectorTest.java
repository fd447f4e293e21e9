package org.trestle.operations.drain;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetSocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.ConnectionPeer.Path;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamRedirector;

final class RedirectTargetSelectorTest {
    private static final ConnectionPeer OUTSIDE = peer("203.0.113.7", 5222, Path.DIRECT);
    private static final ConnectionPeer INSIDE = peer("10.0.0.77", 5222, Path.DIRECT);

    private static ConnectionPeer peer(String address, int port, Path path) {
        return new ConnectionPeer(
                new InetSocketAddress(address, 40000), new InetSocketAddress("10.0.0.1", port), path, null);
    }

    private static RedirectTargetSelector nodes(String address, @Nullable String publicName, String... certified) {
        return new RedirectTargetSelector(
                List.of(new RedirectTargetSelector.Target(
                        new NodeAddress(address, 5222), publicName, 5223, 443, List.of(), List.of(certified))),
                443,
                List.of());
    }

    @Test
    void withoutPublicNameClientsAreAskedToReconnect() {
        RedirectTargetSelector nodes = nodes("10.0.0.2", null);
        StreamRedirector redirector = new StreamRedirector(nodes::hasNodes, nodes::forClient);
        assertTrue(redirector.hasTargets(), "the drain must proceed");
        assertEquals(
                StreamError.Condition.SYSTEM_SHUTDOWN, redirector.next(OUTSIDE).condition());
        assertEquals(
                StreamError.Condition.SYSTEM_SHUTDOWN, redirector.next(INSIDE).condition());
    }

    @Test
    void clientKeepsItsPort() {
        RedirectTargetSelector nodes = nodes("10.0.0.2", "xmpp2.example.com");
        assertEquals(List.of("xmpp2.example.com:5222"), nodes.forClient(OUTSIDE));
        assertEquals(List.of("xmpp2.example.com:443"), nodes.forClient(peer("203.0.113.7", 443, Path.DIRECT)));
        assertEquals(List.of("xmpp2.example.com:15222"), nodes.forClient(peer("203.0.113.7", 15222, Path.BALANCER)));
    }

    @Test
    void onlyInsideComponentsGetNodeAddresses() {
        assertEquals(List.of("10.0.0.2:5223"), nodes("10.0.0.2", "b.example").forComponent(INSIDE, false));
        assertEquals(List.of("b.example:5223"), nodes("10.0.0.2", "b.example").forComponent(OUTSIDE, false));
        assertEquals(List.of(), nodes("10.0.0.2", null).forComponent(peer("10.0.0.77", 5223, Path.BALANCER), false));
        assertEquals(List.of(), nodes("trestle-1.trestle.default.svc", null).forComponent(INSIDE, false));
    }

    @Test
    void aComponentGetsAnIpv6AddressOnlyIfTheNodeHasNoName() {
        assertEquals(List.of("b.example:5223"), nodes("fd00::2", "b.example").forComponent(INSIDE, false));
        assertEquals(List.of("[fd00::2]:5223"), nodes("fd00::2", null).forComponent(INSIDE, false));
    }

    @Test
    void aComponentWithTlsGetsOnlyAHostThatTheCertificateCovers() {
        assertEquals(
                List.of("b.example:5223"),
                nodes("10.0.0.2", "b.example", "b.example").forComponent(INSIDE, true));
        assertEquals(
                List.of("10.0.0.2:5223"),
                nodes("10.0.0.2", "b.example", "10.0.0.2").forComponent(INSIDE, true));
        assertEquals(List.of(), nodes("10.0.0.2", "b.example").forComponent(INSIDE, true));
        assertEquals(List.of(), nodes("10.0.0.2", "b.example", "10.0.0.2").forComponent(OUTSIDE, true));
        assertEquals(
                List.of("b.example:5223"),
                nodes("10.0.0.2", "b.example").forComponent(peer("10.0.0.77", 5223, Path.TLS_BALANCER), true));
    }

    @Test
    void aPeerOfAFloatingAddressIsSentToANodeThatHasOne() {
        List<RedirectTargetSelector.Target> others = List.of(
                new RedirectTargetSelector.Target(
                        new NodeAddress("10.0.0.2", 5222), "b.example", 5223, 443, List.of(), List.of("b.example")),
                new RedirectTargetSelector.Target(
                        new NodeAddress("10.0.0.3", 5222),
                        "c.example",
                        5223,
                        443,
                        List.of("fd00::13", "10.0.0.13"),
                        List.of("c.example")));
        RedirectTargetSelector floating = new RedirectTargetSelector(others, 443, List.of("10.0.0.1", "10.0.0.12"));
        assertEquals(List.of("10.0.0.13:5223"), floating.forComponent(INSIDE, false));
        assertEquals(List.of("c.example:5223"), floating.forComponent(INSIDE, true));
        assertEquals(List.of("c.example:5222"), floating.forClient(OUTSIDE));

        RedirectTargetSelector fixed = new RedirectTargetSelector(others, 443, List.of("10.0.0.11"));
        assertEquals(List.of("10.0.0.2:5223", "10.0.0.3:5223"), fixed.forComponent(INSIDE, false));
        assertEquals(List.of("b.example:5222", "c.example:5222"), fixed.forClient(OUTSIDE));
    }

    @Test
    void outsideClientNeverGetsAnInternalHost() {
        for (String host : List.of(
                "10.0.0.2",
                "192.168.1.2:5222",
                "[fd00::2]:5222",
                "fd00::2",
                "node2",
                "a.b.svc.cluster.local.:5222",
                "A.B.SVC")) {
            assertNull(StreamRedirector.to(host).next(OUTSIDE).host(), host);
            assertEquals(host, StreamRedirector.to(host).next(INSIDE).host());
        }
        for (String host : List.of("203.0.113.2:5222", "[2001:db8::2]:5222", "svc.example.com")) {
            assertEquals(host, StreamRedirector.to(host).next(OUTSIDE).host());
        }
        assertEquals(List.of(), nodes("10.0.0.2", "10.0.0.2").forClient(OUTSIDE));
    }

    @Test
    void clientOfEdgeIsNeverRedirected() {
        ConnectionPeer tunnelled = ConnectionPeer.throughEdge("dmz", OUTSIDE.client(), OUTSIDE.server());
        assertNull(StreamRedirector.to("xmpp2.example.com").next(tunnelled).host());
    }
}
