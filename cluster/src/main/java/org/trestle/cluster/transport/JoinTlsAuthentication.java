package org.trestle.cluster.transport;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.trestle.base.crypto.ChainTrustManager;

/** How a joining node authenticates the cluster and itself. */
public sealed interface JoinTlsAuthentication {

    /**
     * Trust based on an invitation: the server must be a node of the cluster whose CA has this fingerprint. The joining
     * node presents no certificate.
     *
     * @param ca SHA-256 of the CA certificate, as 64 hexadecimal digits
     */
    record Invited(String ca) implements JoinTlsAuthentication {
        public Invited {
            if (!ca.matches("[0-9a-f]{64}")) {
                throw new IllegalArgumentException("a fingerprint is 64 hexadecimal digits");
            }
        }
    }

    /**
     * Trust based on a bundle: both sides must present a certificate from it.
     *
     * @param own the joining node's certificate, which must be in the server's bundle
     * @param trusted tests whether the joining node's bundle contains a certificate
     */
    record Trusted(TlsCredential own, Predicate<X509Certificate> trusted) implements JoinTlsAuthentication {}

    /** No trust in the server, for a request that has no secret and whose response is signed. */
    record Unverified() implements JoinTlsAuthentication {}

    private JoinAuthenticationMethod kind() {
        return this instanceof Trusted ? JoinAuthenticationMethod.TRUSTED : JoinAuthenticationMethod.INVITED;
    }

    /** Returns the server name (SNI) for the TLS ClientHello. */
    default String serverName() {
        return kind().serverName();
    }

    /**
     * Creates the TLS context with which the joining node verifies the server and, if it has a certificate from the
     * trust bundle, presents that certificate.
     */
    default SSLContext context(Supplier<Instant> now) {
        return switch (this) {
            case Trusted bundle -> PeerTls.context(bundle.own, ChainTrustManager.pinned(bundle.trusted));
            case Unverified _ -> PeerTls.context(null, ChainTrustManager.pinned(JoinTlsAuthentication::isNode));
            case Invited invited ->
                PeerTls.context(
                        null,
                        new ChainTrustManager(List.of(), (chain, isServer) -> checkServer(chain, invited.ca, now)));
        };
    }

    private static void checkServer(List<X509Certificate> chain, String ca, Supplier<Instant> now)
            throws CertificateException {
        for (X509Certificate sent : chain) {
            if (MessageDigest.isEqual(HexFormat.of().parseHex(ca), PeerTls.binding(sent))) {
                checkAuthority(sent);
                new ClusterCaVerifier(List.of(sent), List.of(), now, new ClockSkewDetector(message -> {}))
                        .node(chain, true);
                return;
            }
        }
        throw new CertificateException(
                isNode(chain.get(0))
                        ? "it belongs to a different cluster than the one that issued the invitation"
                        : "that port is not for nodes, but for clients; nodes use 5290, or the port that \"xmpp cluster"
                                + " invite\" has printed");
    }

    private static boolean isNode(X509Certificate certificate) {
        try {
            NodeIdSubjectAltName.of(certificate);
            return true;
        } catch (CertificateException namesNone) {
            return false;
        }
    }

    private static void checkAuthority(X509Certificate ca) throws CertificateException {
        try {
            ca.verify(ca.getPublicKey());
        } catch (GeneralSecurityException forged) {
            throw new CertificateException("the cluster's CA certificate is not self-signed", forged);
        }
        if (ca.getBasicConstraints() < 0) {
            throw new CertificateException("the certificate named in the invitation is not a CA certificate");
        }
    }
}
