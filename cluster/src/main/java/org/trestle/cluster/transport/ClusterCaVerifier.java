package org.trestle.cluster.transport;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.cluster.api.NodeId;

/**
 * Trusts a certificate that the cluster's CA or a successor issued directly, that has the right key usage, is currently
 * valid, and names exactly one node. It also trusts the {@linkplain TransportIdentity#memberCertificates recorded
 * certificates} of the members. The system trust store and host names are ignored.
 */
public final class ClusterCaVerifier {
    private static final String SERVER = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT = "1.3.6.1.5.5.7.3.2";

    /** Limits the signatures that an unauthenticated peer can make this node verify. */
    private static final int MAX_CHAIN_CERTIFICATES = 10;

    private final List<X509Certificate> authorities;
    private final List<X509Certificate> members;
    private final Supplier<Instant> now;
    private final ClockSkewDetector clock;

    ClusterCaVerifier(
            List<X509Certificate> authorities,
            List<X509Certificate> members,
            Supplier<Instant> now,
            ClockSkewDetector clock) {
        this.authorities = List.copyOf(authorities);
        this.members = List.copyOf(members);
        this.now = now;
        this.clock = clock;
    }

    /** Returns a description of a known problem with the local clock, or null. */
    @Nullable
    String clockProblem() {
        return clock.problem(now.get());
    }

    /** Verifies the first certificate of {@code chain} for server or client use, and returns the node that it identifies. */
    NodeId node(List<X509Certificate> chain, boolean asServer) throws CertificateException {
        X509Certificate certificate = chain.get(0);
        if (members.contains(certificate)) {
            return NodeIdSubjectAltName.of(certificate);
        }
        Instant time = now.get();
        clock.check(certificate, time);
        if (certificate.getBasicConstraints() >= 0) {
            throw new CertificateException("the certificate is a CA certificate, not a node certificate");
        }
        List<String> purposes = certificate.getExtendedKeyUsage();
        if (purposes == null || !purposes.contains(asServer ? SERVER : CLIENT)) {
            throw new CertificateException("the certificate is not for a " + (asServer ? "server" : "client"));
        }
        clock.check(issuer(certificate, withSuccessors(authorities, chain)), time);
        return NodeIdSubjectAltName.of(certificate);
    }

    /**
     * Verifies that this CA or a successor has issued the first certificate of {@code chain} to a node. It ignores the
     * dates, because it is for programs that do not have the cluster time.
     */
    public static void verifyMember(List<X509Certificate> chain, X509Certificate authority)
            throws CertificateException {
        issuer(chain.get(0), withSuccessors(List.of(authority), chain));
        NodeIdSubjectAltName.of(chain.get(0));
    }

    /** Returns the trusted CAs, and those in the chain that one of them has certified, directly or through each other. */
    private static List<X509Certificate> withSuccessors(List<X509Certificate> authorities, List<X509Certificate> chain)
            throws CertificateException {
        List<X509Certificate> trusted = new ArrayList<>(authorities);
        for (int i = Math.min(chain.size(), MAX_CHAIN_CERTIFICATES) - 1; i > 0; i--) {
            X509Certificate successor = chain.get(i);
            if (successor.getBasicConstraints() >= 0
                    && hasName(trusted, successor.getIssuerX500Principal())
                    && !hasName(trusted, successor.getSubjectX500Principal())) {
                issuer(successor, trusted);
                trusted.add(successor);
            }
        }
        return trusted;
    }

    private static boolean hasName(List<X509Certificate> certificates, X500Principal name) {
        return certificates.stream()
                .anyMatch(each -> each.getSubjectX500Principal().equals(name));
    }

    private static X509Certificate issuer(X509Certificate certificate, List<X509Certificate> trusted)
            throws CertificateException {
        for (X509Certificate authority : trusted) {
            if (authority.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
                try {
                    certificate.verify(authority.getPublicKey());
                    return authority;
                } catch (GeneralSecurityException forged) {
                    throw new CertificateException("the certificate is not signed by the cluster's CA", forged);
                }
            }
        }
        String cluster = ClusterCaName.clusterId(certificate.getIssuerX500Principal());
        throw new UnknownIssuerException(!cluster.isEmpty()
                && trusted.stream()
                        .noneMatch(own -> ClusterCaName.clusterId(own.getSubjectX500Principal())
                                .equals(cluster)));
    }

    /** None of the trusted CAs has issued a certificate. */
    static final class UnknownIssuerException extends CertificateException {
        private static final long serialVersionUID = 1L;

        /** Whether the issuer has the name of another cluster's CA. */
        final boolean isOtherCluster;

        private UnknownIssuerException(boolean isOtherCluster) {
            super("the certificate was not issued by this cluster's CA");
            this.isOtherCluster = isOtherCluster;
        }
    }

    ChainTrustManager trustManager() {
        return new ChainTrustManager(authorities, this::node);
    }
}
