package org.trestle.turn.net;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.trestle.base.address.TransportAddress;
import org.trestle.testing.RefusingPort;
import org.trestle.turn.relay.RelayCounters;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.StunClass;
import org.trestle.turn.stun.StunMessage;
import org.trestle.turn.stun.StunMethod;
import org.trestle.turn.stun.StunWriter;
import org.trestle.turn.stun.XorAddress;

/**
 * Tests that ICMP errors about unreachable peers reach the client and affect no other traffic (RFC 8656 section 11.5).
 */
@EnabledOnOs(OS.LINUX)
final class IcmpTest {
    /** Type 3 (destination unreachable) in 7 bits, code 3 (port unreachable) in 9, after 16 reserved; no error data. */
    private static final byte[] PORT_UNREACHABLE = {0, 0, 6, 3, 0, 0, 0, 0};

    private TestRelay relay;
    private ClientConnection link;
    private TurnClient client;
    private DatagramSocket open;
    private TransportAddress closed;

    @BeforeEach
    void start() throws Exception {
        relay = new TestRelay(1, NetLimits.DEFAULTS, null, 48_000);
        link = ClientConnection.udp(relay.udp);
        client = new TurnClient(link);
        client.allocate(TurnClient.UDP_PEERS);
        open = new DatagramSocket(0, TestRelay.LOOPBACK);
        open.setSoTimeout(ClientConnection.SECONDS * 1000);
        closed = TransportAddress.of(TestRelay.LOOPBACK, RefusingPort.shared());
    }

    @AfterEach
    void stop() throws Exception {
        if (relay != null) {
            link.close();
            open.close();
            relay.close();
        }
    }

    @Test
    void closedPeerPortIsReportedToTheClient() throws Exception {
        client.permit(closed);
        send(closed, 0);
        StunMessage indication = TurnClient.message(client.received());
        assertEquals(StunMethod.DATA, indication.method());
        assertEquals(StunClass.INDICATION, indication.messageClass());
        assertArrayEquals(PORT_UNREACHABLE, indication.value(AttributeType.ICMP));
        XorAddress peer = new XorAddress();
        assertTrue(peer.read(indication, indication.find(AttributeType.XOR_PEER_ADDRESS)));
        assertEquals(closed, peer.address());
        assertEquals(0, relay.count(NetCounters.Count.DATAGRAMS_NOT_SENT));
    }

    /** The kernel reports an ICMP error on the next send, which belongs to an unrelated datagram. */
    @Test
    void datagramsToOtherPeersAreNotLost() throws Exception {
        client.permit(closed);
        client.bind(0x4000, TransportAddress.of((InetSocketAddress) open.getLocalSocketAddress()));
        int datagrams = 200;
        for (int i = 0; i < datagrams; i++) {
            send(closed, i);
            link.send(TurnClient.channelData(0x4000, new byte[] {(byte) i, 1, 2, 3}));
            DatagramPacket packet = new DatagramPacket(new byte[10], 10);
            open.receive(packet);
            assertEquals((byte) i, packet.getData()[0], "in order and without a gap");
        }
        assertEquals(0, relay.count(NetCounters.Count.DATAGRAMS_NOT_SENT));
        assertEquals(2L * datagrams, relay.count(RelayCounters.Count.PACKETS_TO_PEER));
    }

    /** With ICMP forwarding disabled, the kernel queues no errors, and the client's next message is the peer's data. */
    @Test
    void noErrorsAreForwardedWhenDisabled() throws Exception {
        relay.close();
        NetSettings on = TestRelay.settings(1, NetLimits.DEFAULTS, 0);
        relay = new TestRelay(
                new NetSettings(
                        on.listeners(), on.relayIpv4(), null, 1, on.socketBuffer(), false, on.limits(), on.proxies()),
                null,
                48_000);
        link.close();
        link = ClientConnection.udp(relay.udp);
        client = new TurnClient(link);
        client.allocate(TurnClient.UDP_PEERS);
        client.permit(closed);
        client.bind(0x4000, TransportAddress.of((InetSocketAddress) open.getLocalSocketAddress()));
        for (int i = 0; i < 20; i++) {
            assertEquals(0, errorsDuringOneRound());
        }
        assertEquals(0, relay.count(NetCounters.Count.ICMP_ERRORS));
    }

    /** At most ten errors per second are forwarded, and the relay keeps working. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void aFloodOfErrorsIsNotPassedOn() throws Exception {
        client.permit(closed);
        client.bind(0x4000, TransportAddress.of((InetSocketAddress) open.getLocalSocketAddress()));
        int reported = 0;
        while (relay.count(NetCounters.Count.ICMP_PAUSED) == 0) {
            reported += errorsDuringOneRound();
        }
        assertTrue(reported <= relay.count(NetCounters.Count.ICMP_ERRORS), reported + " told");
        long before = relay.count(NetCounters.Count.ICMP_ERRORS);
        while (relay.count(NetCounters.Count.ICMP_ERRORS) == before) {
            // Errors are processed again after a second.
            errorsDuringOneRound();
        }
    }

    /**
     * Sends one datagram to the closed port and echoes one through the open port. Returns the number of ICMP errors
     * that the client received.
     */
    private int errorsDuringOneRound() throws IOException {
        send(closed, 0);
        link.send(TurnClient.channelData(0x4000, new byte[] {1, 2, 3, 4}));
        DatagramPacket packet = new DatagramPacket(new byte[10], 10);
        open.receive(packet);
        open.send(packet);
        int reported = 0;
        while (isIcmp(client.received())) {
            reported++;
        }
        return reported;
    }

    private static boolean isIcmp(byte[] message) {
        return (message[0] & 0xc0) == 0 && TurnClient.message(message).has(AttributeType.ICMP);
    }

    private void send(TransportAddress peer, int value) throws IOException {
        ByteBuf out = Unpooled.buffer();
        new StunWriter()
                .begin(out, StunMethod.SEND.type(StunClass.INDICATION), 7, value)
                .xorAddress(AttributeType.XOR_PEER_ADDRESS, peer)
                .value(AttributeType.DATA, new byte[] {(byte) value})
                .end();
        link.send(Arrays.copyOf(out.array(), out.writerIndex()));
    }
}
