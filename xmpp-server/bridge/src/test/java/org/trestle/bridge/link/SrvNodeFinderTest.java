package org.trestle.bridge.link;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SimTimers;
import org.trestle.protocol.connector.NodeList;

final class SrvNodeFinderTest {
    private static final int HEADER_BYTES = 12;
    private static final short POINTER_TO_QUESTION = (short) (0xc000 | HEADER_BYTES);
    private static final int TYPE_SRV_CLASS_IN = 0x0021_0001;
    private static final int NO_ERROR = 0;
    private static final int SERVER_FAILURE = 2;

    private record Srv(int priority, int port, String host) {}

    private final SimTimers timers = new SimTimers();
    private final List<Runnable> lookups = new ArrayList<>();
    private final KnownNodes nodes = new KnownNodes(
            new KnownNodes.Configured(
                    List.of(new NodeAddress("gone", 5223)),
                    List.of(new NodeAddress("gone", 5222)),
                    List.of(),
                    null,
                    "example.test"),
            new NodeList(List.of()),
            saved -> {});

    /** Runs the requested lookup, and answers its query (RFC 1035 4.1). */
    private void answer(DatagramSocket server, int code, Srv... records) throws Exception {
        Thread lookup = new Thread(lookups.remove(0));
        lookup.start();
        DatagramPacket query = new DatagramPacket(new byte[512], 512);
        server.receive(query);
        assertTrue(new String(query.getData(), UTF_8).contains("_xmpp-component\4_tcp\7example\4test\0"));
        ByteBuffer reply = ByteBuffer.wrap(query.getData()).position(query.getLength());
        reply.putShort(2, (short) (0x8180 | code)).putShort(6, (short) records.length);
        for (Srv record : records) {
            byte[] target = (record.host().isEmpty()
                            ? "\0"
                            : (char) record.host().length() + record.host() + "\0")
                    .getBytes(UTF_8);
            reply.putShort(POINTER_TO_QUESTION)
                    .putInt(TYPE_SRV_CLASS_IN)
                    .putInt(0)
                    .putShort((short) (6 + target.length));
            reply.putShort((short) record.priority())
                    .putShort((short) 0)
                    .putShort((short) record.port())
                    .put(target);
        }
        server.send(new DatagramPacket(reply.array(), reply.position(), query.getSocketAddress()));
        lookup.join();
        timers.advance(Duration.ofSeconds(10));
    }

    @Test
    void targetsFollowTheKnownNodesByPriorityAndOutlastAFailedLookup() throws Exception {
        try (DatagramSocket server = new DatagramSocket(new InetSocketAddress("127.0.0.1", 0))) {
            server.setSoTimeout(60_000);
            SrvNodeFinder finder =
                    new SrvNodeFinder(nodes, timers, lookups::add, "dns://127.0.0.1:" + server.getLocalPort());
            finder.request();
            finder.request();
            assertEquals(1, lookups.size());
            answer(server, NO_ERROR, new Srv(20, 7000, "far"), new Srv(3, 6000, "near"), new Srv(0, 1, ""));
            finder.request();
            answer(server, SERVER_FAILURE);
        }
        assertEquals(
                "[gone:5223, near:6000, far:7000]",
                nodes.addresses(NodeDialer.Port.COMPONENT).toString());
        assertEquals(
                "[gone:5222, near:5222, far:5222]",
                nodes.addresses(NodeDialer.Port.CLIENT).toString());
    }

    @Test
    void aCertificateForTheNameOfATargetProvesNothing() {
        NodeAddress target = new NodeAddress("other.test", 5223);
        nodes.discovered(List.of(target));
        assertEquals(
                List.of("example.test"),
                new NodeTrustPolicy(nodes, NodeDialer.Port.COMPONENT)
                        .verifier(target, "example.test")
                        .names());
    }
}
