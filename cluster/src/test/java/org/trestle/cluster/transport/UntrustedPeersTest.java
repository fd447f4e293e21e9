package org.trestle.cluster.transport;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.transport.Mesh.A;
import static org.trestle.cluster.transport.Mesh.B;
import static org.trestle.cluster.transport.Mesh.C;
import static org.trestle.cluster.transport.Mesh.await;
import static org.trestle.cluster.transport.Mesh.failure;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.security.KeyPair;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.transport.PeerException.Kind;

/** Only nodes of this cluster, each with its own identity, can communicate on the cluster port. */
@Tag("slow")
final class UntrustedPeersTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final KeyPurposeId CLIENT = KeyPurposeId.id_kp_clientAuth;
    private static final KeyPurposeId SERVER = KeyPurposeId.id_kp_serverAuth;

    static final ChainTrustManager ANYBODY = ChainTrustManager.ANY;
    private final Mesh mesh = new Mesh();
    private final AtomicInteger asked = new AtomicInteger();
    private NettyTransport a;

    @BeforeEach
    void openA() throws Exception {
        a = mesh.open(A);
        a.handle("echo", (from, body) -> {
            asked.incrementAndGet();
            return CompletableFuture.completedFuture(body);
        });
        a.onMessage("echo", (from, body) -> asked.incrementAndGet());
        a.addresses(Map.of(B, Mesh.address(a)));
    }

    @AfterEach
    void close() throws Exception {
        assertEquals(0, asked.get(), "no request of an untrusted peer was handled");
        mesh.close();
    }

    /** Returns a TLS client that trusts every server. With a null credential it presents no certificate. */
    private SSLSocket client(@Nullable TlsCredential credential) throws Exception {
        SSLContext context = PeerTls.context(credential, ANYBODY);
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", a.port());
        socket.setSoTimeout(60_000);
        socket.setEnabledProtocols(new String[] {"TLSv1.3"});
        return socket;
    }

    private static byte[] question() {
        ByteBuf out = Unpooled.buffer();
        FrameWireFormat.head(out, FrameKind.HELLO, "", 0, 2);
        out.writeByte(FrameWireFormat.VERSION).writeByte(PeerLinkType.REQUESTS.code());
        FrameWireFormat.head(out, FrameKind.REQUEST, "echo", 1, 3);
        out.writeBytes(new byte[] {1, 2, 3});
        FrameWireFormat.head(out, FrameKind.TELL, "echo", 0, 0);
        return ByteBufUtil.getBytes(out);
    }

    /** Asserts that the server closes {@code socket} without sending any response. */
    private static void assertCutOff(Socket socket) throws IOException {
        try (socket) {
            socket.getOutputStream().write(question());
            socket.getOutputStream().flush();
            InputStream in = socket.getInputStream();
            assertEquals(-1, in.read(), "no response was sent");
        } catch (SocketTimeoutException open) {
            throw new AssertionError("the connection stayed open", open);
        } catch (IOException cut) {
            // A TLS alert or a reset counts as closed, too.
        }
    }

    private static TlsCredential credential(TransportIdentity identity) {
        return new TlsCredential(identity.key(), List.of(identity.certificate()));
    }

    @Test
    void disconnectsAClientWithoutACertificate() throws Exception {
        assertCutOff(client(null));
    }

    @Test
    void disconnectsAClientOfAnotherCluster() throws Exception {
        ClusterCa foreign = ClusterCa.create(Instant.now());
        assertCutOff(client(credential(NodeIdentity.create(B, foreign, Instant.now()))));
    }

    @Test
    void disconnectsAClientWhoseIssuerForgesTheNameOfTheCa() throws Exception {
        KeyPair own = UnusualCertificates.keys("EC", 256);
        assertCutOff(client(UnusualCertificates.node(
                UnusualCertificates.name(mesh.ca),
                own.getPrivate(),
                own,
                "urn:trestle:node:" + B,
                day(-1),
                day(1),
                CLIENT)));
    }

    @Test
    void disconnectsANodeOutsideTheAddressBook() throws Exception {
        assertCutOff(client(credential(mesh.identity(C))));
        assertTrue(mesh.rejected(TransportMeters.Reason.NOT_A_MEMBER) >= 1);
    }

    @Test
    void rejectsCertificatesThatAreExpiredNotYetValidOrForAnotherPurpose() throws Exception {
        String uri = "urn:trestle:node:" + B;
        assertCutOff(client(UnusualCertificates.signed(mesh.ca, uri, day(-3), day(-2), CLIENT)));
        assertCutOff(client(UnusualCertificates.signed(mesh.ca, uri, day(2), day(3), CLIENT)));
        assertCutOff(client(UnusualCertificates.signed(mesh.ca, uri, day(-1), day(1), SERVER)));
        assertCutOff(client(UnusualCertificates.signed(mesh.ca, "urn:other:" + B, day(-1), day(1), CLIENT)));
        assertCutOff(client(UnusualCertificates.signed(mesh.ca, "urn:trestle:node:nonsense", day(-1), day(1), CLIENT)));
    }

    @Test
    void doesNotAcceptTheCaCertificateAsANode() {
        ClusterCaVerifier trust = new ClusterCaVerifier(
                List.of(mesh.ca.certificate()), List.of(), Instant::now, new ClockSkewDetector(words -> {}));
        assertThrows(CertificateException.class, () -> trust.node(List.of(mesh.ca.certificate()), false));
    }

    @Test
    void rejectsOlderTlsVersions() throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(new KeyManager[] {credential(mesh.identity(B)).keys()}, new TrustManager[] {ANYBODY}, null);
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", a.port());
        socket.setSoTimeout(60_000);
        socket.setEnabledProtocols(new String[] {"TLSv1.2"});
        assertCutOff(socket);
    }

    @Test
    void disconnectsAClientWithoutTls() throws Exception {
        Socket socket = new Socket("127.0.0.1", a.port());
        socket.setSoTimeout(60_000);
        assertCutOff(socket);
    }

    @Test
    void disconnectsJoiningNodesWithoutAnOpenInvitation() throws Exception {
        for (JoinAuthenticationMethod kind : JoinAuthenticationMethod.values()) {
            SSLSocket socket = client(null);
            var parameters = socket.getSSLParameters();
            parameters.setServerNames(List.of(new SNIHostName(kind.serverName())));
            socket.setSSLParameters(parameters);
            assertThrows(IOException.class, socket::startHandshake, kind.serverName());
            socket.close();
        }
        assertEquals(2, mesh.rejected(TransportMeters.Reason.GUESTS_CLOSED));
    }

    @Test
    void disconnectsANodeThatSendsTooMuchBeforeItsGreeting() throws Exception {
        SSLSocket socket = client(credential(mesh.identity(B)));
        socket.startHandshake();
        try (socket) {
            socket.getOutputStream().write(new byte[] {0, 0, 1, 1});
            assertEquals(-1, socket.getInputStream().read());
        }
        assertEquals(1, mesh.rejected(TransportMeters.Reason.MALFORMED));
    }

    @Test
    void disconnectsANodeThatMisusesALink() throws Exception {
        SSLSocket socket = client(credential(mesh.identity(B)));
        ByteBuf out = Unpooled.buffer();
        FrameWireFormat.head(out, FrameKind.HELLO, "", 0, 2);
        out.writeByte(FrameWireFormat.VERSION).writeByte(PeerLinkType.REQUESTS.code());
        ByteBuf oneWayFrame = Unpooled.buffer();
        FrameWireFormat.head(oneWayFrame, FrameKind.TELL, "echo", 0, 0);
        try (socket) {
            socket.getOutputStream().write(ByteBufUtil.getBytes(out));
            byte[] greeting = socket.getInputStream().readNBytes(FrameWireFormat.LENGTH + FrameWireFormat.FIXED + 1);
            assertEquals(FrameWireFormat.VERSION, greeting[greeting.length - 1]);
            socket.getOutputStream().write(ByteBufUtil.getBytes(oneWayFrame));
            assertEquals(-1, socket.getInputStream().read());
        }
    }

    @Test
    void doesNotWaitForeverForAHandshake() throws Exception {
        TransportLimits usual = TransportLimits.defaults();
        TransportLimits quick = new TransportLimits(
                usual.frameBytes(),
                usual.pendingRequests(),
                usual.queueBytes(),
                usual.connectionsPerPeer(),
                2,
                usual.handshakeTime(),
                usual.redialFirst(),
                usual.redialMax(),
                usual.silence(),
                usual.joinFrameBytes(),
                usual.joinConnections(),
                usual.joinsPerMinute(),
                usual.joinTime());
        RecordingTimers time = new RecordingTimers();
        NettyTransport c = mesh.open(mesh.identity(C), time, quick);
        try (Socket first = new Socket("127.0.0.1", c.port());
                Socket second = new Socket("127.0.0.1", c.port())) {
            for (int limited = 0; limited < 2; ) {
                Duration delay = time.delays.poll(Mesh.SECONDS, TimeUnit.SECONDS);
                assertTrue(delay != null, "both connections have a timeout");
                limited += delay.equals(quick.handshakeTime()) ? 1 : 0;
            }
            try (Socket third = new Socket("127.0.0.1", c.port())) {
                third.setSoTimeout(60_000);
                assertEquals(-1, third.getInputStream().read(), "the third connection is closed immediately");
            }
            time.advance(quick.handshakeTime());
            for (Socket silent : List.of(first, second)) {
                silent.setSoTimeout(60_000);
                assertEquals(-1, silent.getInputStream().read());
            }
        }
        assertEquals(1, mesh.rejected(TransportMeters.Reason.TOO_MANY));
    }

    @Test
    void rejectsAnotherNodeAtThePeersAddress() throws Exception {
        NettyTransport c = mesh.open(C);
        NettyTransport b = mesh.open(B);
        c.addresses(Map.of(B, Mesh.address(b)));
        b.addresses(Map.of(A, Mesh.address(c)));
        c.handle("echo", (from, body) -> {
            asked.incrementAndGet();
            return CompletableFuture.completedFuture(body);
        });
        PeerException why = failure(b.request(A, "echo", new byte[] {1}, LONG));
        assertEquals(Kind.UNREACHABLE, why.kind());
        assertTrue(why.getMessage().contains("another node answers there: " + C), why.getMessage());
    }

    @Test
    void rejectsAServerOfAnotherCluster() throws Exception {
        ClusterCa foreign = ClusterCa.create(Instant.now());
        NettyTransport impostor =
                mesh.open(NodeIdentity.create(A, foreign, Instant.now()), mesh.timers, TransportLimits.defaults());
        NettyTransport b = mesh.open(B);
        b.addresses(Map.of(A, Mesh.address(impostor)));
        PeerException why = failure(b.request(A, "echo", new byte[] {1}, LONG));
        assertEquals(Kind.UNREACHABLE, why.kind());
        assertTrue(why.getMessage().contains("not issued by this cluster's CA"), why.getMessage());
    }

    @Test
    void stillServesATrustedNode() throws Exception {
        for (int i = 0; i < 20; i++) {
            assertCutOff(client(null));
        }
        NettyTransport b = mesh.open(B);
        a.handle("real", (from, body) -> CompletableFuture.completedFuture(body));
        mesh.introduce();
        assertArrayEquals(new byte[] {1}, await(b.request(A, "real", new byte[] {1}, LONG)));
    }

    private static Date day(int days) {
        return Date.from(Instant.now().plus(Duration.ofDays(days)));
    }

    @Test
    void aReplacedCaCertifiesNobodyButRecordedCertificatesStayValid() throws Exception {
        Instant now = Instant.now();
        NodeIdentity recorded = NodeIdentity.create(B, mesh.ca, now.minus(Duration.ofDays(20 * 365)));
        NodeIdentity forged = NodeIdentity.create(B, mesh.ca, now);
        ClusterCa next = mesh.ca.successor(now);
        NodeIdentity fromOtherSuccessor = forged.renewed(mesh.ca.successor(now), now);
        PeerTls rotated = new PeerTls(
                NodeIdentity.create(A, next, now).withTrust(next, List.of(recorded.certificate())), Instant::now);

        assertEquals(B, rotated.peer(chainOf(recorded), false));
        assertEquals(B, rotated.peer(chainOf(forged.renewed(next.successor(now).successor(now), now)), false));
        assertThrows(CertificateException.class, () -> rotated.peer(chainOf(forged), false));
        assertThrows(CertificateException.class, () -> rotated.peer(chainOf(fromOtherSuccessor), false));
    }

    private static List<X509Certificate> chainOf(NodeIdentity identity) {
        return new PeerTls(identity, Instant::now).credential().chain();
    }
}
