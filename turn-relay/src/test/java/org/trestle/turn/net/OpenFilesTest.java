package org.trestle.turn.net;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.stun.AttributeType;
import org.trestle.turn.stun.StunMethod;
import org.trestle.turn.stun.StunWriter;

/** Tests a relay that may open 20 files, of which allocations get 18 and peer connections 5. */
@EnabledOnOs(OS.LINUX)
final class OpenFilesTest {
    private static final int FILES = 20;
    private static final int FOR_ALLOCATIONS = 18;
    private static final int FOR_PEERS = 5;
    private static final int CHANNEL = 0x4001;
    private static final int TIMEOUT_MILLIS = ClientConnection.SECONDS * 1000;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private TestRelay relay;

    @BeforeEach
    void start() throws Exception {
        relay = new TestRelay(
                1, new NetLimits(60, 60, 60, 60, 4_096, 70_000, 4, 100, 60, 1L << 30, FILES), null, 48_000);
    }

    @AfterEach
    void everyFileIsReleased() throws Exception {
        relay.close();
        for (AutoCloseable each : opened) {
            each.close();
        }
        assertEquals(0, relay.server.openFiles());
    }

    private <T extends AutoCloseable> T keep(T resource) {
        opened.add(resource);
        return resource;
    }

    private static int code(TurnClient client, StunMethod method, Consumer<StunWriter> attributes) throws IOException {
        byte[] error = client.exchange(client.request(method, attributes, true)).value(AttributeType.ERROR_CODE);
        return error == null ? 0 : error[2] * 100 + error[3];
    }

    private static int allocationCode(ClientConnection link, int transport) throws IOException {
        TurnClient client = new TurnClient(link);
        Consumer<StunWriter> attributes = writer -> writer.number(AttributeType.REQUESTED_TRANSPORT, transport);
        client.challenge(StunMethod.ALLOCATE, attributes);
        return code(client, StunMethod.ALLOCATE, attributes);
    }

    @Test
    void aFullRelayRefusesOverEachTransportAndKeepsItsCalls() throws Exception {
        TurnClient call = new TurnClient(keep(ClientConnection.udp(relay.udp)));
        TransportAddress relayed = call.allocate(TurnClient.UDP_PEERS);
        for (int i = 1; i < FOR_ALLOCATIONS; i++) {
            assertEquals(0, allocationCode(keep(ClientConnection.udp(relay.udp)), TurnClient.UDP_PEERS));
        }
        assertEquals(508, allocationCode(keep(ClientConnection.udp(relay.udp)), TurnClient.UDP_PEERS));
        assertEquals(508, allocationCode(keep(ClientConnection.tcp(relay.tcp)), TurnClient.UDP_PEERS));
        assertEquals(508, allocationCode(keep(ClientConnection.tcp(relay.tcp)), TurnClient.TCP_PEERS));
        assertClosed(keep(new Socket(TestRelay.LOOPBACK, relay.tcp.getPort())));
        assertEquals(FILES, relay.server.openFiles());
        assertEquals(4, relay.count(NetCounters.Count.REFUSED_FILES));

        DatagramSocket peer = keep(new DatagramSocket(0, TestRelay.LOOPBACK));
        call.bind(CHANNEL, TransportAddress.of((InetSocketAddress) peer.getLocalSocketAddress()));
        byte[] media = {1, 2, 3};
        peer.send(new DatagramPacket(media, media.length, TestRelay.LOOPBACK, relayed.port()));
        assertArrayEquals(media, call.payload(CHANNEL));
        call.end();
        assertEquals(FILES - 1, relay.server.openFiles());
    }

    @Test
    void peerConnectionsLeaveFilesToOtherCalls() throws Exception {
        TurnClient client = new TurnClient(keep(ClientConnection.tcp(relay.tcp)));
        TransportAddress relayed = client.allocate(TurnClient.TCP_PEERS);
        client.permit(TransportAddress.of(TestRelay.LOOPBACK, 1));
        for (int i = 0; i <= FOR_PEERS; i++) {
            ServerSocket peer = keep(new ServerSocket(0, 1, TestRelay.LOOPBACK));
            TransportAddress address = TransportAddress.of(TestRelay.LOOPBACK, peer.getLocalPort());
            assertEquals(
                    i < FOR_PEERS ? 0 : 508,
                    code(
                            client,
                            StunMethod.CONNECT,
                            writer -> writer.xorAddress(AttributeType.XOR_PEER_ADDRESS, address)));
        }
        assertClosed(keep(new Socket(TestRelay.LOOPBACK, relayed.port())));
        assertEquals(0, allocationCode(keep(ClientConnection.udp(relay.udp)), TurnClient.UDP_PEERS));
    }

    private static void assertClosed(Socket socket) throws IOException {
        socket.setSoTimeout(TIMEOUT_MILLIS);
        assertEquals(-1, socket.getInputStream().read());
    }
}
