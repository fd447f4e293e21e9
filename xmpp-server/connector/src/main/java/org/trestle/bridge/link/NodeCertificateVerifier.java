package org.trestle.bridge.link;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.cluster.transport.ClusterCaVerifier;
import org.trestle.net.SubjectAltNames;

/**
 * Verifies the certificate in one handshake with a node, as {@link NodeTrustPolicy} has decided.
 *
 * @param serverName the name that the handshake asks for
 * @param clusterCa the fingerprint of the CA whose members are accepted, or null
 * @param fingerprints the certificates that are accepted without that CA
 * @param names a certificate for one of these is accepted if the host's trust store vouches for it
 */
record NodeCertificateVerifier(
        String serverName, @Nullable String clusterCa, List<String> fingerprints, List<String> names)
        implements ChainTrustManager.Verifier {
    private static final String REMEDY = "run \"trestle bridge init\" or \"trestle connector init\" again";

    /** Creates the TLS client. It may block. */
    SSLEngine engine(int port) throws GeneralSecurityException {
        SSLEngine engine =
                new ChainTrustManager(List.of(), this).clientContext().createSSLEngine(serverName, port);
        engine.setUseClientMode(true);
        return engine;
    }

    /** Returns the cluster's CA if the chain contains it. {@link #verify} accepts such a chain only from a member. */
    Optional<X509Certificate> authorityIn(List<X509Certificate> chain) {
        return chain.stream()
                .filter(each -> CertificateFingerprint.of(each).equals(clusterCa))
                .findFirst();
    }

    @Override
    public void verify(List<X509Certificate> chain, boolean isServer) throws CertificateException {
        Optional<X509Certificate> authority = authorityIn(chain);
        if (authority.isPresent()) {
            ClusterCaVerifier.verifyMember(chain, authority.get());
            return;
        }
        String fingerprint = CertificateFingerprint.of(chain.get(0));
        if (fingerprints.contains(fingerprint)) {
            return;
        }
        String refusal = clusterCa == null
                ? "the node's certificate is not trusted; if it was replaced, " + REMEDY + ", or add its fingerprint "
                        + fingerprint + " to the option fingerprints"
                : "the server is not trusted, because it has no certificate from the cluster's CA; if the cluster was rebuilt, "
                        + REMEDY;
        if (names.stream().noneMatch(name -> SubjectAltNames.covers(chain.get(0), name))) {
            throw new CertificateException(refusal);
        }
        try {
            ChainTrustManager.standard(null).checkServerTrusted(chain.toArray(X509Certificate[]::new), "UNKNOWN");
        } catch (GeneralSecurityException untrusted) {
            throw new CertificateException(refusal, untrusted);
        }
    }
}
