package org.trestle.edge;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.edge.protocol.TunnelIdentity;
import org.trestle.edge.protocol.TunnelTicket;

/** Verifies how an edge forwards clients, with mock nodes. */
@Tag("slow")
final class ForwardingTest {
    private static final TunnelIdentity CLUSTER = TunnelIdentity.create("cluster", new SecureRandom());
    private static final String FROM = "127.0.0.77";

    @TempDir
    Path directory;

    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    private record Pair(Socket client, Socket node, ControlMessage.Open offer) {}

    @AfterEach
    void closeAll() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }

    private <T extends AutoCloseable> T keep(T resource) {
        open.push(resource);
        return resource;
    }

    private TestEdge edge(String settings) throws Exception {
        TestEdge edge = keep(new TestEdge(directory, "turn.enabled = false\n" + settings));
        assertInstanceOf(
                ControlMessage.Welcome.class,
                MockNode.greet(
                        edge,
                        CLUSTER,
                        new ControlMessage.Enroll(
                                ControlMessage.VERSION, edge.token().secret())));
        return edge;
    }

    private MockNode node(TestEdge edge, String id, String... members) throws Exception {
        MockNode node = keep(MockNode.serving(edge, CLUSTER, id, members));
        edge.awaitPorts(true);
        return node;
    }

    private Socket client(TestEdge edge, int port, String first) throws IOException {
        Socket client = keep(edge.connect(port, FROM));
        write(client, first);
        return client;
    }

    private Pair pair(TestEdge edge, MockNode node) throws IOException {
        Socket client = client(edge, TestEdge.CLIENT, "<a");
        ControlMessage.Open offer = node.offer();
        Socket data = keep(node.dial(offer.ticket()));
        expect(data, "<a");
        return new Pair(client, data, offer);
    }

    private static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    }

    private static void expect(Socket socket, String text) throws IOException {
        assertEquals(text, new String(socket.getInputStream().readNBytes(text.length()), StandardCharsets.UTF_8));
    }

    private static void assertForwards(Pair pair) throws IOException {
        write(pair.client(), "ping");
        expect(pair.node(), "ping");
        write(pair.node(), "pong");
        expect(pair.client(), "pong");
    }

    @Test
    void theNodeLearnsTheRealAndThePublicAddress() throws Exception {
        TestEdge edge = edge("edge.public-address = 203.0.113.5");
        Pair pair = pair(edge, node(edge, "a", "a"));

        assertEquals(pair.client().getLocalSocketAddress(), pair.offer().client());
        assertEquals(
                new InetSocketAddress("203.0.113.5", TestEdge.CLIENT),
                pair.offer().server());
        assertEquals(PublicPort.CLIENT, pair.offer().port());
        assertForwards(pair);
    }

    @Test
    void theNodesOfTheOwnSiteGetTheClientsWhileTheyAcceptThem() throws Exception {
        TestEdge edge = edge("site = west");
        MockNode remote = keep(MockNode.servingIn("east", edge, CLUSTER, "a", "a", "b"));
        MockNode nearby = keep(MockNode.servingIn("west", edge, CLUSTER, "b", "a", "b"));
        edge.awaitPorts(true);
        for (int i = 0; i < 12; i++) {
            assertForwards(pair(edge, nearby));
        }
        nearby.heartbeat(false);
        assertForwards(pair(edge, remote));
    }

    @Test
    void aTicketWorksOnce() throws Exception {
        TestEdge edge = edge("");
        MockNode node = node(edge, "a", "a");
        Pair pair = pair(edge, node);

        TestEdge.assertClosed(keep(node.dial(pair.offer().ticket())));
        TestEdge.assertClosed(keep(node.dial(new TunnelTicket(1, 2))));

        assertForwards(pair);
        assertEquals(2, node.report().tunnelRefusals().get(0).count());
    }

    /** The node reads nothing until its own output has run into the client's closed socket. */
    @Test
    void theLastBytesOfAClientThatHasLeftReachASlowNode() throws Exception {
        TestEdge edge = edge("");
        MockNode node = node(edge, "a", "a");
        Pair pair = pair(edge, node);
        byte[] batch = new byte[300_000];
        pair.client().setSoLinger(true, 60);
        pair.client().getOutputStream().write(batch);
        pair.client().close();
        pair.node().getOutputStream().write(new byte[16 << 20]);
        assertEquals(batch.length, pair.node().getInputStream().readAllBytes().length);
        pair.node().close();
        TestEdge.eventually(
                "the edge has no connections",
                () -> Long.valueOf(0).equals(node.report().counters().get("open")));
    }

    @Test
    void aHalfClosedClientStillGetsItsAnswer() throws Exception {
        TestEdge edge = edge("");
        MockNode node = node(edge, "a", "a");
        Socket client = client(edge, TestEdge.HTTP, "GET /");
        client.shutdownOutput();
        Socket data = keep(node.dial(node.offer().ticket()));

        assertArrayEquals(
                "GET /".getBytes(StandardCharsets.UTF_8), data.getInputStream().readAllBytes());
        write(data, "answer");
        data.close();

        assertArrayEquals(
                "answer".getBytes(StandardCharsets.UTF_8),
                client.getInputStream().readAllBytes());
        TestEdge.eventually(
                "the edge has no connections",
                () -> Long.valueOf(0).equals(node.report().counters().get("open")));
    }

    @Test
    void aClientThatStopsReadingStallsOnlyItsOwnSenderAndLosesNothing() throws Exception {
        TestEdge edge = edge("");
        MockNode node = node(edge, "a", "a");
        Pair other = pair(edge, node);
        Socket slow = client(edge, TestEdge.CLIENT, "<");
        SocketChannel sender = keep(SocketChannel.open(edge.tunnel()));
        sender.write(node.offer().ticket().preamble().nioBuffer());
        sender.read(ByteBuffer.allocate(1));
        sender.configureBlocking(false);
        ByteBuffer data = ByteBuffer.allocate(48 << 20);
        new Random(29).nextBytes(data.array());

        // A round trip of the other pair gives the edge a turn, so a sender that makes no progress for many of them is
        // blocked.
        for (int stalls = 0; stalls < 100 && data.hasRemaining(); ) {
            int written = sender.write(data.slice(data.position(), Math.min(data.remaining(), 1 << 18)));
            data.position(data.position() + written);
            stalls = written == 0 ? stalls + 1 : 0;
            assertForwards(other);
        }

        assertTrue(data.hasRemaining(), "the edge must not buffer without limit");
        sender.close();
        ByteArrayOutputStream received = new ByteArrayOutputStream();
        for (byte[] part; (part = slow.getInputStream().readNBytes(1 << 16)).length > 0; assertForwards(other)) {
            received.write(part);
        }
        assertArrayEquals(Arrays.copyOf(data.array(), data.position()), received.toByteArray());
    }

    @Test
    void silentAndUnknownClientsNeverReachANode() throws Exception {
        TestEdge edge = edge("edge.limits.pending-per-address = 10");
        MockNode node = node(edge, "a", "a");
        for (int i = 0; i < 30; i++) {
            keep(edge.connect(TestEdge.HTTPS, "127.0.0.78"));
        }
        TestEdge.assertClosed(client(edge, TestEdge.HTTPS, "ssh-2.0"));
        TestEdge.assertClosed(client(edge, TestEdge.CLIENT, "GET /metrics"));
        TestEdge.assertClosed(client(edge, TestEdge.HTTP, "<stream"));

        TestEdge.eventually(
                "the excess is closed", () -> node.report().counters().getOrDefault("open", 99L) <= 10);
        assertEquals(3, node.report().counters().get("unknown-protocol"));
        assertForwards(pair(edge, node));
    }

    @Test
    void aClientTriesTheNextNodeAndIsRefusedWhenNoneIsLeft() throws Exception {
        TestEdge edge = edge("");
        MockNode first = node(edge, "a", "a", "b");
        Socket client = client(edge, TestEdge.CLIENT, "<a");
        ControlMessage.Open offer = first.offer();
        MockNode second = keep(MockNode.serving(edge, CLUSTER, "b", "a", "b"));
        first.send(new ControlMessage.Decline(offer.ticket()));

        ControlMessage.Open next = second.offer();
        assertNotEquals(offer.ticket(), next.ticket());
        TestEdge.assertClosed(keep(first.dial(offer.ticket())));
        second.close();
        TestEdge.assertClosed(client);
    }

    @Test
    void thePublicPortsAreOpenOnlyWhileANodeServes() throws Exception {
        TestEdge edge = edge("");
        edge.awaitPorts(false);
        MockNode node = node(edge, "a", "a");
        Pair pair = pair(edge, node);

        node.heartbeat(false);
        edge.awaitPorts(false);
        assertForwards(pair);
        node.heartbeat(true);
        edge.awaitPorts(true);
    }

    @Test
    void aRedialKeepsTheClients() throws Exception {
        TestEdge edge = edge("");
        MockNode node = node(edge, "a", "a");
        Pair pair = pair(edge, node);

        node.close();
        edge.awaitPorts(false);
        MockNode again = node(edge, "a", "a");
        assertForwards(pair);

        again.send(new ControlMessage.Revoke());
        TestEdge.assertClosed(pair.client());
        TestEdge.assertClosed(pair.node());
        edge.awaitPorts(false);
    }

    @Test
    void theClientsOfASilentNodeAreReset() throws Exception {
        TestEdge edge = edge("edge.timeout = 3 s");
        MockNode node = node(edge, "a", "a");
        Pair pair = pair(edge, node);

        TestEdge.assertClosed(pair.client());
        TestEdge.assertClosed(pair.node());
        edge.awaitPorts(false);
    }

    @Test
    void aNodeThatHasLeftTheClusterGetsNoClientsWhileTheClusterServes() throws Exception {
        TestEdge edge = edge("");
        MockNode member = node(edge, "a", "a", "b");
        MockNode former = node(edge, "c", "c");
        former.send(new ControlMessage.Revoke());

        assertTrue(former.heartbeat(true).foreign());
        for (int i = 0; i < 10; i++) {
            assertForwards(pair(edge, member));
        }

        assertFalse(member.heartbeat(true).foreign());
    }

    @Test
    void aCopyNeverGetsClientsAndARestoredClusterDoes() throws Exception {
        TestEdge edge = edge("");
        MockNode member = node(edge, "a", "a", "b");
        MockNode copy = node(edge, "x", "x", "y", "z");
        for (int i = 0; i < 4; i++) {
            assertFalse(member.heartbeat(true).foreign());
        }
        member.heartbeat(false);
        assertTrue(copy.heartbeat(true).foreign());
        edge.awaitPorts(false);

        // The edge decides about a new link after it has saved its record.
        keep(MockNode.serving(edge, CLUSTER, "y", "x", "y", "z"));
        edge.close();
        edge.start();

        MockNode grownCopy = keep(MockNode.serving(edge, CLUSTER, "w", "w", "x", "y", "z"));
        MockNode restored = keep(MockNode.serving(edge, CLUSTER, "r", "r"));
        assertTrue(restored.heartbeat(true).foreign(), "the edge waits for its cluster");
        TestEdge.eventually("the restored cluster is served", () -> {
            assertTrue(grownCopy.heartbeat(true).foreign());
            return !restored.heartbeat(true).foreign();
        });
        edge.awaitPorts(true);
        assertForwards(pair(edge, restored));
    }

    @Test
    void aLoadBalancerMustNameTheClient() throws Exception {
        TestEdge edge = edge("edge.proxies = [\"" + FROM + "/32\"]");
        MockNode node = node(edge, "a", "a");
        TestEdge.assertClosed(client(edge, TestEdge.CLIENT, "<stream:stream>"));

        client(edge, TestEdge.CLIENT, "PROXY TCP4 198.51.100.7 203.0.113.5 4000 5222\r\n<a");
        ControlMessage.Open offer = node.offer();

        assertEquals(new InetSocketAddress("198.51.100.7", 4000), offer.client());
        expect(keep(node.dial(offer.ticket())), "<a");
    }
}
