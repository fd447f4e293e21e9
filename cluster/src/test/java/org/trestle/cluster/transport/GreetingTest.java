package org.trestle.cluster.transport;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.transport.Mesh.A;
import static org.trestle.cluster.transport.Mesh.B;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.DialFailure;

/** Tests protocol version negotiation. Other releases rely on the exact bytes of the greeting. */
final class GreetingTest {
    private static final int REQUESTS = 1;

    private final Mesh mesh = new Mesh();
    private NettyTransport a;

    @BeforeEach
    void open() throws Exception {
        a = mesh.open(A);
        a.handle("echo", (from, body) -> CompletableFuture.completedFuture(body));
        a.addresses(Map.of(B, Mesh.address(a)));
    }

    @AfterEach
    void close() throws Exception {
        mesh.close();
    }

    /** Greets as B with these bytes. */
    private SSLSocket greet(int... bytes) throws Exception {
        TransportIdentity identity = mesh.identity(B);
        TlsCredential credential = new TlsCredential(identity.key(), List.of(identity.certificate()));
        SSLSocket socket = (SSLSocket) PeerTls.context(credential, UntrustedPeersTest.ANYBODY)
                .getSocketFactory()
                .createSocket("127.0.0.1", a.port());
        socket.setSoTimeout(60_000);
        socket.setEnabledProtocols(new String[] {"TLSv1.3"});
        ByteBuf out = Unpooled.buffer();
        FrameWireFormat.head(out, FrameKind.HELLO, "", 0, bytes.length);
        for (int each : bytes) {
            out.writeByte(each);
        }
        socket.getOutputStream().write(ByteBufUtil.getBytes(out));
        return socket;
    }

    private static int version(SSLSocket socket) throws Exception {
        byte[] greeting = socket.getInputStream().readNBytes(FrameWireFormat.LENGTH + FrameWireFormat.FIXED + 1);
        assertEquals(FrameWireFormat.LENGTH + FrameWireFormat.FIXED + 1, greeting.length);
        return greeting[greeting.length - 1];
    }

    @Test
    void aLaterReleaseThatSupportsThisVersionIsAccepted() throws Exception {
        try (SSLSocket socket = greet(FrameWireFormat.VERSION + 7, REQUESTS, FrameWireFormat.VERSION)) {
            assertEquals(FrameWireFormat.VERSION, version(socket));
            ByteBuf question = Unpooled.buffer();
            FrameWireFormat.head(question, FrameKind.REQUEST, "echo", 5, 3);
            question.writeBytes(new byte[] {1, 2, 3});
            socket.getOutputStream().write(ByteBufUtil.getBytes(question));
            byte[] answer = socket.getInputStream().readNBytes(FrameWireFormat.LENGTH + FrameWireFormat.FIXED + 3);
            assertArrayEquals(
                    new byte[] {1, 2, 3}, java.util.Arrays.copyOfRange(answer, answer.length - 3, answer.length));
        }
    }

    @Test
    void releasesWithoutACommonVersionAreRefused() throws Exception {
        try (SSLSocket later = greet(FrameWireFormat.VERSION + 7, REQUESTS, FrameWireFormat.VERSION + 1)) {
            assertEquals(FrameWireFormat.VERSION, version(later));
            assertEquals(-1, later.getInputStream().read());
        }
        // The first release sent its version without an oldest one.
        try (SSLSocket first = greet(1, REQUESTS)) {
            assertEquals(FrameWireFormat.VERSION, version(first));
            assertEquals(-1, first.getInputStream().read());
        }
        assertEquals(2, mesh.rejected(TransportMeters.Reason.MALFORMED));
        String words = FrameWireFormat.incompatibleMessage(1);
        assertTrue(words.contains("too old") && words.contains("stop all nodes"), words);
    }

    private static void assertRefused(SSLSocket socket) throws Exception {
        try (socket) {
            assertEquals(
                    FrameWireFormat.VERSION, version(socket), "a version that the older node reports as incompatible");
            assertEquals(-1, socket.getInputStream().read());
        }
    }

    private CompletionStage<byte[]> request(ReleasedPeer peer) {
        a.addresses(Map.of());
        a.addresses(Map.of(B, peer.address()));
        return a.request(B, "entries", new byte[0], Duration.ofSeconds(Mesh.SECONDS));
    }

    /** The peers are of 1.3.0, and of 1.4.0 at the levels 9 and 10. */
    @ParameterizedTest
    @CsvSource({"2, 2", "10, 2", "10, 10"})
    void aReleaseBeforeThePreviousOneGetsNothingAndIsRefused(int newest, int oldest) throws Exception {
        assertRefused(greet(newest, REQUESTS, oldest));
        assertEquals(1, mesh.rejected(TransportMeters.Reason.MALFORMED), "its greeting is not taken for a probe");

        try (ReleasedPeer peer = new ReleasedPeer(mesh.identity(B), newest, oldest)) {
            assertEquals(
                    PeerException.Kind.UNREACHABLE, Mesh.failure(request(peer)).kind());

            assertEquals(DialFailure.INCOMPATIBLE, a.dialFailure(B));
            assertEquals(Set.of(), peer.subjects);
        }
    }

    @Test
    void thePreviousReleaseIsAcceptedUntilTheLevelRises() throws Exception {
        int previous = Cluster.OLDEST_LEVEL;
        a.requireLevel(previous);
        try (ReleasedPeer peer = new ReleasedPeer(mesh.identity(B), previous, previous)) {
            Mesh.await(request(peer));
            try (SSLSocket inbound = greet(previous, REQUESTS, previous)) {
                assertEquals(previous, version(inbound));

                a.requireLevel(Cluster.CURRENT_LEVEL);

                assertEquals(-1, inbound.getInputStream().read());
            }
            assertRefused(greet(previous, REQUESTS, previous));
            Mesh.failure(request(peer));
            assertEquals(DialFailure.INCOMPATIBLE, a.dialFailure(B));
        }
    }

    /** The peers are of 1.3.0, and of 1.4.0 to 1.7.0 at the level before their own and at their own. */
    @ParameterizedTest
    @CsvSource({
        "2, 2, BELOW_OLDEST_LEVEL",
        "10, 2, BELOW_OLDEST_LEVEL",
        "10, 10, BELOW_OLDEST_LEVEL",
        "11, 10, BELOW_OLDEST_LEVEL",
        "11, 11, BELOW_OLDEST_LEVEL",
        "12, 11, BELOW_OLDEST_LEVEL",
        "12, 12, BELOW_OLDEST_LEVEL",
        "13, 12, BELOW_OLDEST_LEVEL",
        "13, 13, OLDEST_LEVEL_REACHED"
    })
    void aProbeLearnsTheLevelOfAnEarlierRelease(int newest, int oldest, FeatureLevelProbe.Result expected)
            throws Exception {
        try (ReleasedPeer peer = new ReleasedPeer(mesh.identity(B), newest, oldest)) {
            assertEquals(expected, new FeatureLevelProbe(mesh.identity(A)).probe(peer.address()));
        }
    }

    @Test
    void aProbeLearnsNothingFromThisReleaseOrAStoppedNode() throws Exception {
        FeatureLevelProbe probe = new FeatureLevelProbe(mesh.identity(B));
        NodeAddress address = Mesh.address(a);
        assertEquals(FeatureLevelProbe.Result.UNKNOWN, probe.probe(address));
        assertEquals(0, mesh.rejected(TransportMeters.Reason.MALFORMED));

        Mesh.await(a.close());
        assertEquals(FeatureLevelProbe.Result.UNKNOWN, probe.probe(address));
    }
}
