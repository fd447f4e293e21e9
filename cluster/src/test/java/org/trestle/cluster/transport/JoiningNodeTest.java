package org.trestle.cluster.transport;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.cluster.transport.Mesh.A;
import static org.trestle.cluster.transport.Mesh.B;
import static org.trestle.cluster.transport.Mesh.await;
import static org.trestle.cluster.transport.Mesh.failure;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.InviteToken;
import org.trestle.cluster.pki.NodeIdentity;
import org.trestle.cluster.pki.NodeKey;
import org.trestle.cluster.pki.StoredInvite;
import org.trestle.cluster.pki.TrustBundle;
import org.trestle.cluster.transport.PeerException.Kind;
import org.trestle.testing.RefusingPort;

@Tag("slow")
final class JoiningNodeTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private final Mesh mesh = new Mesh();
    private final JoinClient client = new JoinClient(mesh.group, mesh.timers, TransportLimits.defaults());
    private final Policy policy = new Policy();
    private final JoinTlsAuthentication invited = new JoinTlsAuthentication.Invited(mesh.ca.fingerprint());
    private NettyTransport a;

    /** A policy that the test can change. */
    private static final class Policy implements JoinPolicy {
        volatile boolean open;
        volatile @Nullable TlsCredential credential;
        volatile @Nullable TrustBundle bundle;

        @Override
        public boolean open() {
            return open;
        }

        @Override
        public @Nullable TlsCredential credential() {
            return credential;
        }

        @Override
        public boolean trusted(X509Certificate certificate) {
            TrustBundle now = bundle;
            return now != null && now.contains(certificate);
        }
    }

    @BeforeEach
    void open() throws Exception {
        a = mesh.open(A);
        a.joinAdmission(policy);
        a.handleJoinRequest("hello", (guest, body) -> CompletableFuture.completedFuture(body));
        a.handle("secret", (from, body) -> CompletableFuture.completedFuture(new byte[] {66}));
    }

    @AfterEach
    void close() throws Exception {
        client.close();
        mesh.close();
    }

    private CompletionStage<byte[]> ask(JoinTlsAuthentication trust, String subject, byte[] body) {
        return client.request(Mesh.address(a), trust, subject, binding -> body, LONG);
    }

    @Test
    void answersOneRequestWhileAnInvitationIsOpen() throws Exception {
        policy.open = true;
        assertArrayEquals(new byte[] {7}, await(ask(invited, "hello", new byte[] {7})));
        policy.open = false;
        PeerException shut = failure(ask(invited, "hello", new byte[] {7}));
        assertEquals(Kind.UNREACHABLE, shut.kind());
        assertTrue(shut.getMessage().contains("xmpp cluster invite"), shut.getMessage());
    }

    @Test
    void acceptsOnlyJoinRequests() throws Exception {
        policy.open = true;
        assertEquals(
                Kind.TIMEOUT, failure(ask(invited, "secret", new byte[0])).kind(), "disconnected without a response");
        assertEquals(
                Kind.TIMEOUT, failure(ask(invited, "nonsense", new byte[0])).kind());
        assertTrue(failure(ask(invited, "hello", new byte[70_000])).getMessage().contains("too long"));
    }

    @Test
    void sendsNoRequestToAClusterOtherThanTheInvitingOne() throws Exception {
        policy.open = true;
        JoinTlsAuthentication other = new JoinTlsAuthentication.Invited(
                ClusterCa.create(Instant.now()).fingerprint());
        CompletableFuture<Void> asked = new CompletableFuture<>();
        PeerException why = failure(client.request(
                Mesh.address(a),
                other,
                "hello",
                binding -> {
                    asked.complete(null);
                    return binding;
                },
                LONG));
        assertEquals(Kind.UNREACHABLE, why.kind());
        assertTrue(why.getMessage().contains("a different cluster"), why.getMessage());
        assertFalse(asked.isDone(), "nothing was sent to the other cluster");
    }

    /** {@code xmpp cluster status} lists the ports of clients. */
    @Test
    void reportsThatAPortIsForClients() throws Exception {
        SSLContext clients =
                PeerTls.context(UnusualCertificates.selfSigned("xmpp1.example.com"), ChainTrustManager.ANY);
        try (ServerSocket port = clients.getServerSocketFactory().createServerSocket(0)) {
            CompletableFuture.runAsync(() -> {
                try (SSLSocket guest = (SSLSocket) port.accept()) {
                    guest.startHandshake();
                } catch (IOException refused) {
                    // closed by the joining node
                }
            });
            NodeAddress address = new NodeAddress("127.0.0.1", port.getLocalPort());
            PeerException why = failure(client.request(address, invited, "hello", binding -> binding, LONG));
            assertTrue(why.getMessage().contains("but for clients; nodes use 5290"), why.getMessage());
        }
    }

    @Test
    void reportsRefusalsAndTimeouts() throws Exception {
        NodeAddress nobody = new NodeAddress("127.0.0.1", RefusingPort.shared());
        Function<byte[], byte[]> body = binding -> binding;
        assertEquals(
                Kind.REFUSED,
                failure(client.request(nobody, invited, "hello", body, LONG)).kind());
        try (ServerSocket silent = new ServerSocket(0)) {
            NodeAddress address = new NodeAddress("127.0.0.1", silent.getLocalPort());
            Duration brief = Duration.ofMillis(200);
            assertEquals(
                    Kind.UNREACHABLE,
                    failure(client.request(address, invited, "hello", body, brief))
                            .kind());
        }
        policy.open = true;
        CompletableFuture<Void> asked = new CompletableFuture<>();
        a.handleJoinRequest("never", (guest, question) -> {
            asked.complete(null);
            return new CompletableFuture<>();
        });
        RecordingTimers time = new RecordingTimers();
        try (JoinClient waiting = new JoinClient(mesh.group, time, TransportLimits.defaults())) {
            CompletionStage<byte[]> answer = waiting.request(Mesh.address(a), invited, "never", body, LONG);
            await(asked);
            time.advance(LONG);
            assertEquals(Kind.TIMEOUT, failure(answer).kind(), "the request was sent, so its outcome is unknown");
        }
    }

    @Test
    void sendsTheFailureToTheJoiningNode() throws Exception {
        policy.open = true;
        a.handleJoinRequest(
                "why", (guest, body) -> CompletableFuture.failedFuture(new IOException("the token has expired")));
        PeerException why = failure(ask(invited, "why", new byte[0]));
        assertEquals(Kind.FAILED, why.kind());
        assertEquals("the token has expired", why.getMessage());
    }

    /** Tests the whole join, from a token on one node to a certificate from the other. */
    @Test
    void certifiesANodeThatProvesAnInvitation() throws Exception {
        policy.open = true;
        InviteToken token = InviteToken.create(mesh.ca.fingerprint(), new SecureRandom());
        StoredInvite stored = token.stored(Instant.now().plusSeconds(60));
        a.handleJoinRequest("join", (guest, body) -> {
            byte[] proof = Arrays.copyOf(body, 32);
            byte[] request = Arrays.copyOfRange(body, 32, body.length);
            try {
                return stored.accepts(proof, request, guest.binding(), Instant.now())
                        ? CompletableFuture.completedFuture(mesh.ca.issue(B, request, Instant.now()))
                        : CompletableFuture.failedFuture(new IOException("the token is not known here"));
            } catch (IOException malformed) {
                return CompletableFuture.failedFuture(malformed);
            }
        });
        InviteToken typed = InviteToken.parse(token.encode());
        NodeKey key = NodeKey.create(B);
        JoinTlsAuthentication trust = new JoinTlsAuthentication.Invited(typed.caFingerprint());
        byte[] certificate = await(client.request(
                Mesh.address(a), trust, "join", binding -> question(typed, key.request(), binding), LONG));
        NodeIdentity identity = key.certified(certificate, mesh.ca.certificatePem());
        assertEquals(B, identity.node());
        mesh.open(identity, mesh.timers, TransportLimits.defaults());
        mesh.introduce();

        InviteToken wrong = InviteToken.create(mesh.ca.fingerprint(), new SecureRandom());
        PeerException why = failure(client.request(
                Mesh.address(a), trust, "join", binding -> question(wrong, key.request(), binding), LONG));
        assertEquals("the token is not known here", why.getMessage());
        PeerException replayed = failure(client.request(
                Mesh.address(a), trust, "join", binding -> question(typed, key.request(), new byte[32]), LONG));
        assertEquals("the token is not known here", replayed.getMessage(), "a proof made for another server");
    }

    private static byte[] question(InviteToken token, byte[] request, byte[] binding) {
        return ByteBuffer.allocate(32 + request.length)
                .put(token.proof(request, binding))
                .put(request)
                .array();
    }

    /** Returns a certificate like those presented to XMPP clients, from a CA that the cluster does not know. */
    private static TlsCredential xmppCertificate() {
        NodeIdentity some = NodeIdentity.create(B, ClusterCa.create(Instant.now()), Instant.now());
        return new TlsCredential(some.key(), List.of(some.certificate()));
    }

    private static TrustBundle bundle(TlsCredential... holders) throws IOException {
        StringBuilder pem = new StringBuilder();
        for (TlsCredential holder : holders) {
            try {
                pem.append("-----BEGIN CERTIFICATE-----\n")
                        .append(Base64.getMimeEncoder()
                                .encodeToString(holder.chain().get(0).getEncoded()))
                        .append("\n-----END CERTIFICATE-----\n");
            } catch (CertificateEncodingException impossible) {
                throw new IOException(impossible);
            }
        }
        return TrustBundle.parse(pem.toString());
    }

    @Test
    void admitsNodesInTheTrustBundleWithoutAToken() throws Exception {
        TlsCredential here = UnusualCertificates.selfSigned("xmpp1.example.com");
        TlsCredential there = xmppCertificate();
        TlsCredential unauthenticated = xmppCertificate();
        TrustBundle both = bundle(here, there);
        policy.bundle = both;
        policy.credential = here;
        a.handleJoinRequest("who", (guest, body) -> {
            X509Certificate certificate = guest.certificate();
            return CompletableFuture.completedFuture(new byte[] {(byte) (certificate == null ? 0 : 1)});
        });
        assertArrayEquals(
                new byte[] {1},
                await(ask(new JoinTlsAuthentication.Trusted(there, both::contains), "who", new byte[0])));

        PeerException notInTheirs =
                failure(ask(new JoinTlsAuthentication.Trusted(unauthenticated, both::contains), "who", new byte[0]));
        assertTrue(notInTheirs.kind() == Kind.UNREACHABLE || notInTheirs.kind() == Kind.TIMEOUT);
        TrustBundle without = bundle(there, unauthenticated);
        PeerException notInOurs =
                failure(ask(new JoinTlsAuthentication.Trusted(there, without::contains), "who", new byte[0]));
        assertTrue(notInOurs.getMessage().contains("not in the trust bundle"), notInOurs.getMessage());
        assertEquals(Kind.UNREACHABLE, failure(ask(invited, "who", new byte[0])).kind(), "no token, no certificate");
        policy.credential = null;
        assertEquals(
                Kind.UNREACHABLE,
                failure(ask(new JoinTlsAuthentication.Trusted(there, both::contains), "who", new byte[0]))
                        .kind());
    }

    private SSLSocket guestSocket(JoinAuthenticationMethod kind) throws Exception {
        SSLSocket socket = (SSLSocket)
                PeerTls.context(null, ChainTrustManager.ANY).getSocketFactory().createSocket("127.0.0.1", a.port());
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName(kind.serverName())));
        socket.setSSLParameters(parameters);
        socket.setSoTimeout(60_000);
        return socket;
    }

    @Test
    void disconnectsAJoiningNodeWithoutACertificate() throws Exception {
        policy.credential = xmppCertificate();
        try (SSLSocket socket = guestSocket(JoinAuthenticationMethod.TRUSTED)) {
            assertThrows(IOException.class, () -> {
                socket.getOutputStream().write(1);
                assertEquals(-1, socket.getInputStream().read());
                throw new IOException("cut off");
            });
        }
    }

    @Test
    void disconnectsOnAnythingButOneRequest() throws Exception {
        policy.open = true;
        for (FrameKind kind : List.of(FrameKind.HELLO, FrameKind.TELL, FrameKind.RESPONSE, FrameKind.FAILURE)) {
            ByteBuf out = Unpooled.buffer();
            FrameWireFormat.head(out, kind, "hello", 0, 2);
            out.writeByte(FrameWireFormat.VERSION).writeByte(PeerLinkType.REQUESTS.code());
            try (SSLSocket socket = guestSocket(JoinAuthenticationMethod.INVITED)) {
                socket.getOutputStream().write(ByteBufUtil.getBytes(out));
                assertEquals(-1, socket.getInputStream().read(), kind.name());
            }
        }
        AtomicInteger asked = new AtomicInteger();
        a.handleJoinRequest("twice", (guest, body) -> {
            asked.incrementAndGet();
            return new CompletableFuture<>();
        });
        ByteBuf out = Unpooled.buffer();
        FrameWireFormat.head(out, FrameKind.REQUEST, "twice", 1, 0);
        FrameWireFormat.head(out, FrameKind.REQUEST, "twice", 2, 0);
        try (SSLSocket socket = guestSocket(JoinAuthenticationMethod.INVITED)) {
            socket.getOutputStream().write(ByteBufUtil.getBytes(out));
            assertEquals(-1, socket.getInputStream().read());
        }
        assertEquals(1, asked.get());
    }

    @Test
    void disconnectsBeyondTheConcurrencyLimit() throws Exception {
        policy.open = true;
        List<SSLSocket> present = new ArrayList<>();
        for (int i = 0; i < TransportLimits.defaults().joinConnections(); i++) {
            SSLSocket guest = guestSocket(JoinAuthenticationMethod.INVITED);
            guest.startHandshake();
            present.add(guest);
        }
        try (SSLSocket oneMore = guestSocket(JoinAuthenticationMethod.INVITED)) {
            assertThrows(IOException.class, oneMore::startHandshake);
        }
        for (SSLSocket guest : present) {
            guest.close();
        }
        assertEquals(1, mesh.rejected(TransportMeters.Reason.TOO_MANY));
    }

    @Test
    void limitsRateAndDuration() throws Exception {
        RecordingTimers time = new RecordingTimers();
        JoiningNodeAdmission admission = new JoiningNodeAdmission(time, TransportLimits.defaults());
        for (int i = 0; i < TransportLimits.defaults().joinConnections(); i++) {
            assertTrue(admission.enter());
        }
        assertFalse(admission.enter(), "the concurrency limit is reached");
        admission.leave();
        for (int i = TransportLimits.defaults().joinConnections();
                i < TransportLimits.defaults().joinsPerMinute();
                i++) {
            assertTrue(admission.enter());
            admission.leave();
        }
        assertFalse(admission.enter(), "the rate limit is reached");
        time.advance(Duration.ofSeconds(60));
        assertTrue(admission.enter());

        a = mesh.open(mesh.identity(A), time, TransportLimits.defaults());
        a.joinAdmission(policy);
        policy.open = true;
        try (SSLSocket silent = guestSocket(JoinAuthenticationMethod.INVITED)) {
            silent.startHandshake();
            time.advance(TransportLimits.defaults().joinTime());
            assertEquals(-1, silent.getInputStream().read());
        }
    }
}
