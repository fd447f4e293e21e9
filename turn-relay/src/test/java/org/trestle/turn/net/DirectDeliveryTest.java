package org.trestle.turn.net;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.NatBypassRoute;
import org.trestle.turn.relay.NatBypassRoutes;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunMethod;
import org.trestle.turn.stun.XorAddress;

/**
 * Tests two relays whose public addresses lead nowhere, as behind a NAT without hairpinning. Traffic arrives only if the
 * relays deliver it directly.
 */
@EnabledOnOs(OS.LINUX)
final class DirectDeliveryTest {
    private static final int UDP_PEERS = 17 << 24;
    private static final int CHANNEL = 0x4000;
    private static final int FIRST_PORT = 20_000;
    private static final int SECOND_PORT = 24_000;
    private static final TransportAddress BOUND = TransportAddress.of(TestRelay.LOOPBACK, 0);
    private static final TransportAddress FIRST_PUBLIC = new TransportAddress(0, TransportAddress.ipv4(0x7f000901), 0);
    private static final TransportAddress SECOND_PUBLIC = new TransportAddress(0, TransportAddress.ipv4(0x7f000902), 0);

    private TestRelay first;
    private TestRelay second;

    @BeforeEach
    void start() throws Exception {
        first = relay(FIRST_PUBLIC, FIRST_PORT);
        second = relay(SECOND_PUBLIC, SECOND_PORT);
    }

    @AfterEach
    void stop() throws Exception {
        first.close();
        second.close();
    }

    private static TestRelay relay(TransportAddress advertised, int firstPort) throws Exception {
        TestRelay relay = new TestRelay(2, NetLimits.DEFAULTS, null, firstPort);
        NatBypassRoutes routes = new NatBypassRoutes(List.of(
                new NatBypassRoute(FIRST_PUBLIC, BOUND, FIRST_PORT, FIRST_PORT + 3_999, firstPort == FIRST_PORT),
                new NatBypassRoute(SECOND_PUBLIC, BOUND, SECOND_PORT, SECOND_PORT + 3_999, firstPort == SECOND_PORT)));
        relay.server
                .onEachRelay(loop -> {
                    loop.advertise(advertised, null);
                    loop.setDirectRoutes(routes);
                })
                .toCompletableFuture()
                .get(ClientConnection.SECONDS, TimeUnit.SECONDS);
        return relay;
    }

    @Test
    void twoAllocationsOfOneRelayExchangeMedia() throws Exception {
        assertExchangeMedia(first, first);
    }

    @Test
    void allocationsOfTwoRelaysExchangeMedia() throws Exception {
        assertExchangeMedia(first, second);
    }

    private static void assertExchangeMedia(TestRelay aliceRelay, TestRelay bobRelay) throws Exception {
        try (ClientConnection aliceLink = ClientConnection.udp(aliceRelay.udp);
                ClientConnection bobLink = ClientConnection.tcp(bobRelay.tcp)) {
            TurnClient alice = new TurnClient(aliceLink);
            TurnClient bob = new TurnClient(bobLink);
            TransportAddress aliceRelayed = alice.allocate(UDP_PEERS);
            TransportAddress bobRelayed = bob.allocate(UDP_PEERS);
            assertEquals(FIRST_PUBLIC, aliceRelayed.withPort(0));
            alice.bind(CHANNEL, bobRelayed);
            bob.permit(aliceRelayed);

            aliceLink.send(TurnClient.channelData(CHANNEL, new byte[] {1, 2, 3}));
            StunMessage indication = TurnClient.message(bob.received());
            assertEquals(aliceRelayed, peerOf(indication));
            assertArrayEquals(new byte[] {1, 2, 3}, indication.value(AttributeType.DATA));

            bob.bind(CHANNEL, aliceRelayed);
            bobLink.send(TurnClient.channelData(CHANNEL, new byte[] {4, 5}));
            assertArrayEquals(new byte[] {4, 5}, alice.payload(CHANNEL));
        }
    }

    @Test
    void aTcpAllocationConnectsToAnotherAndIsSeenUnderItsPublicAddress() throws Exception {
        try (ClientConnection aliceLink = ClientConnection.tcp(first.tcp);
                ClientConnection bobLink = ClientConnection.tcp(second.tcp)) {
            TurnClient alice = new TurnClient(aliceLink);
            TurnClient bob = new TurnClient(bobLink);
            TransportAddress aliceRelayed = alice.allocate(TurnClient.TCP_PEERS);
            TransportAddress bobRelayed = bob.allocate(TurnClient.TCP_PEERS);
            bob.permit(aliceRelayed);

            alice.ask(StunMethod.CONNECT, request -> request.xorAddress(AttributeType.XOR_PEER_ADDRESS, bobRelayed));

            assertEquals(aliceRelayed, peerOf(TurnClient.message(bob.received())));
        }
    }

    @Test
    void anotherProgramInTheRelaysPortRangeKeepsItsAddress() throws Exception {
        try (DatagramSocket mediaServer =
                        new DatagramSocket(new InetSocketAddress(TestRelay.LOOPBACK, FIRST_PORT + 7));
                ClientConnection link = ClientConnection.udp(first.udp)) {
            TurnClient client = new TurnClient(link);
            TransportAddress relayed = client.allocate(UDP_PEERS);
            client.permit(BOUND.withPort(1));
            client.permit(FIRST_PUBLIC.withPort(1));

            InetAddress bound = TestRelay.LOOPBACK;
            mediaServer.send(new DatagramPacket(new byte[] {9}, 1, bound, relayed.port()));

            assertEquals(BOUND.withPort(FIRST_PORT + 7), peerOf(TurnClient.message(client.received())));
        }
    }

    private static TransportAddress peerOf(StunMessage message) {
        XorAddress peer = new XorAddress();
        assertTrue(peer.read(message, message.find(AttributeType.XOR_PEER_ADDRESS)));
        return new TransportAddress(peer.high(), peer.low(), peer.port());
    }
}
