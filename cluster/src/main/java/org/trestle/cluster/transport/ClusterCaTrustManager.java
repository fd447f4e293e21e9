package org.trestle.cluster.transport;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;

/**
 * Trusts a certificate that the cluster's CA issued directly, that has the right key usage, is currently valid, and
 * names exactly one node. The system trust store and host names are ignored.
 */
final class ClusterCaTrustManager extends X509ExtendedTrustManager {
    private static final String SERVER = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT = "1.3.6.1.5.5.7.3.2";

    private final List<X509Certificate> authorities;
    private final Supplier<Instant> now;
    private final ClockSkewDetector clock;

    ClusterCaTrustManager(List<X509Certificate> authorities, Supplier<Instant> now, ClockSkewDetector clock) {
        this.authorities = List.copyOf(authorities);
        this.now = now;
        this.clock = clock;
    }

    /** Returns a description of a known problem with the local clock, or null. */
    @Nullable
    String clockProblem() {
        return clock.problem(now.get());
    }

    /** Verifies {@code certificate} for server or client use, and returns the node that it identifies. */
    NodeId node(X509Certificate certificate, boolean asServer) throws CertificateException {
        Instant time = now.get();
        clock.check(certificate, time);
        if (certificate.getBasicConstraints() >= 0) {
            throw new CertificateException("the certificate is a CA certificate, not a node certificate");
        }
        List<String> purposes = certificate.getExtendedKeyUsage();
        if (purposes == null || !purposes.contains(asServer ? SERVER : CLIENT)) {
            throw new CertificateException("the certificate is not for a " + (asServer ? "server" : "client"));
        }
        clock.check(issuer(certificate), time);
        return NodeIdSubjectAltName.of(certificate);
    }

    private X509Certificate issuer(X509Certificate certificate) throws CertificateException {
        for (X509Certificate authority : authorities) {
            if (authority.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
                try {
                    certificate.verify(authority.getPublicKey());
                    return authority;
                } catch (GeneralSecurityException forged) {
                    throw new CertificateException("the certificate is not signed by the cluster's CA", forged);
                }
            }
        }
        throw new CertificateException("the certificate was not issued by this cluster's CA");
    }

    private void check(X509Certificate @Nullable [] chain, boolean asServer) throws CertificateException {
        if (chain == null || chain.length == 0) {
            throw new CertificateException("no certificate");
        }
        node(chain[0], asServer);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, false);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, false);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, false);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, true);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, true);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, true);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.toArray(X509Certificate[]::new);
    }
}
