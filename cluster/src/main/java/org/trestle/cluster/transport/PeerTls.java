package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.base.crypto.Digests;
import org.trestle.cluster.api.NodeId;

/** The mutual TLS 1.3 configuration for one node identity. It is replaced when the identity changes. */
final class PeerTls {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTls.class);

    private final TransportIdentity identity;
    private final ClusterCaVerifier trust;
    private final TlsCredential credential;
    private final SslContext dialling;
    private final SslContext accepting;

    PeerTls(TransportIdentity identity, Supplier<Instant> now) {
        this.identity = identity;
        this.trust = new ClusterCaVerifier(
                identity.authorities(),
                identity.memberCertificates(),
                now,
                new ClockSkewDetector(
                        message -> LOG.warn("this node and its peers reject each other's certificates: {}", message)));
        this.credential = new TlsCredential(identity.key(), identity.chain());
        this.dialling = forNodes(SslContextBuilder.forClient().keyManager(credential.keys()));
        this.accepting = forNodes(SslContextBuilder.forServer(credential.keys()).clientAuth(ClientAuth.REQUIRE));
    }

    /**
     * Builds a TLS context for links between nodes, with BoringSSL if it is available. The JDK's TLS implementation is
     * slow until the JIT has compiled it, and a node opens all its links right after it starts.
     */
    private SslContext forNodes(SslContextBuilder builder) {
        try {
            return builder.sslProvider(OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK)
                    .protocols("TLSv1.3")
                    .trustManager(trust.trustManager())
                    .endpointIdentificationAlgorithm(null)
                    .build();
        } catch (SSLException impossible) {
            throw new IllegalStateException(
                    "cannot create a TLS 1.3 context for connections between nodes", impossible);
        }
    }

    /** Allocates a buffer that the TLS provider can encrypt without copying it first. */
    static ByteBuf buffer(ByteBufAllocator allocator, int bytes) {
        return OpenSsl.isAvailable() ? allocator.directBuffer(bytes) : allocator.heapBuffer(bytes);
    }

    static SSLContext context(@Nullable TlsCredential credential, X509ExtendedTrustManager trust) {
        try {
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            KeyManager[] keys = credential == null ? new KeyManager[0] : new KeyManager[] {credential.keys()};
            context.init(keys, new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException("this Java runtime lacks TLS 1.3", impossible);
        }
    }

    TransportIdentity identity() {
        return identity;
    }

    /** Returns a description of a known problem with the local clock, or null. */
    @Nullable
    String clockProblem() {
        return trust.clockProblem();
    }

    TlsCredential credential() {
        return credential;
    }

    /**
     * Creates the engine for an outbound connection. It has no peer host, so that no TLS session is cached for
     * resumption.
     */
    SSLEngine client() {
        return dialling.newEngine(ByteBufAllocator.DEFAULT);
    }

    /**
     * Creates the engine for an inbound connection. The handshake fails unless the peer has a certificate of the
     * cluster.
     */
    SSLEngine server() {
        return accepting.newEngine(ByteBufAllocator.DEFAULT);
    }

    /** Creates a context that presents this node's certificate and requests no client certificate. */
    SSLContext forInvited() {
        return context(credential, ChainTrustManager.pinned(nobody -> false));
    }

    /**
     * Returns the channel binding for a server certificate, which is its SHA-256 hash. A joining node includes it in
     * the proof of its invitation, so the proof is valid only for that server.
     */
    static byte[] binding(X509Certificate certificate) {
        try {
            return Digests.sha256().digest(certificate.getEncoded());
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    static SSLEngine engine(SSLContext context, boolean client) {
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(client);
        engine.setEnabledProtocols(new String[] {"TLSv1.3"});
        return engine;
    }

    /** Verifies a peer's certificates, and returns its ID. */
    NodeId peer(List<X509Certificate> chain, boolean isServer) throws CertificateException {
        return trust.node(chain, isServer);
    }

    static X509Certificate certificate(SSLSession session) throws CertificateException {
        return chain(session).get(0);
    }

    static List<X509Certificate> chain(SSLSession session) throws CertificateException {
        List<X509Certificate> chain = new ArrayList<>();
        try {
            for (Certificate each : session.getPeerCertificates()) {
                if (!(each instanceof X509Certificate certificate)) {
                    throw new CertificateException("the certificate is not X.509");
                }
                chain.add(certificate);
            }
        } catch (SSLPeerUnverifiedException none) {
            throw new CertificateException("no certificate", none);
        }
        return chain;
    }
}
