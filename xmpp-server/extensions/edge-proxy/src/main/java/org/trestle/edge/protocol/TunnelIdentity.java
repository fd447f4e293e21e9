package org.trestle.edge.protocol;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLException;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.Certificates;

/**
 * The key and self-signed certificate of one end of a control link. Each end pins the fingerprint of the other, so names,
 * issuers and validity periods are irrelevant, and a wrong clock cannot break the link.
 */
public record TunnelIdentity(PrivateKey key, X509Certificate certificate) {
    public static TunnelIdentity create(String name, SecureRandom random) {
        Certificates.KeyAndCertificate made =
                Certificates.selfSigned(CertificateSubject.of(List.of(name)), Instant.now(), random);
        return new TunnelIdentity(made.key(), made.certificate());
    }

    public static TunnelIdentity read(DataInputStream in) throws IOException {
        try {
            PrivateKey key =
                    KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(VersionedEncoding.bytes(in)));
            return new TunnelIdentity(key, (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(VersionedEncoding.bytes(in))));
        } catch (GeneralSecurityException damaged) {
            throw new IOException("invalid key or certificate: " + damaged.getMessage(), damaged);
        }
    }

    public void write(DataOutputStream out) throws IOException {
        try {
            VersionedEncoding.bytes(out, key.getEncoded());
            VersionedEncoding.bytes(out, certificate.getEncoded());
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException("cannot encode a certificate that was already parsed", impossible);
        }
    }

    public String fingerprint() {
        return CertificateFingerprint.of(certificate);
    }

    /**
     * Returns the edge's TLS context for connections from nodes. The handshake accepts any client certificate, and only
     * proves that the node has the matching key. The edge checks the fingerprint later, when the first message arrives.
     * This lets it enroll a new cluster, and tell a refused node the reason.
     */
    public SslContext serverContext() throws SSLException {
        return SslContextBuilder.forServer(key, certificate)
                .sslProvider(SslProvider.JDK)
                .protocols("TLSv1.3")
                .clientAuth(ClientAuth.REQUIRE)
                .trustManager(ChainTrustManager.ANY)
                .sessionCacheSize(1)
                .build();
    }

    /** Returns a node's TLS context, which accepts only the edge with this fingerprint. */
    public SslContext clientContext(String edgeFingerprint) throws SSLException {
        return SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .protocols("TLSv1.3")
                .keyManager(key, certificate)
                .endpointIdentificationAlgorithm(null)
                .trustManager(ChainTrustManager.pinned(
                        presented -> CertificateFingerprint.of(presented).equals(edgeFingerprint)))
                .build();
    }

    @Override
    public String toString() {
        return "TunnelIdentity[" + fingerprint() + "]";
    }
}
