package org.trestle.bridge.link;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.crypto.ChainTrustManager;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.net.SubjectAltNames;

/**
 * Verifies a node's certificate. It is accepted if its fingerprint is known, which covers self-signed certificates, or
 * if the host's trust store vouches for it and it names the XMPP domain or the node.
 */
final class NodeCertificateVerifier implements ChainTrustManager.Verifier {
    private final List<String> fingerprints;
    private final List<String> names;

    NodeCertificateVerifier(List<String> fingerprints, List<String> names) {
        this.fingerprints = fingerprints;
        this.names = names;
    }

    /** Creates the TLS client for one connection. It may block. */
    static SSLEngine engine(NodeAddress node, String domain, List<String> fingerprints)
            throws GeneralSecurityException {
        SSLContext context = new ChainTrustManager(
                        List.of(), new NodeCertificateVerifier(fingerprints, List.of(domain, node.host())))
                .clientContext();
        SSLEngine engine = context.createSSLEngine(SubjectAltNames.ascii(domain), node.port());
        engine.setUseClientMode(true);
        return engine;
    }

    @Override
    public void verify(List<X509Certificate> chain, boolean isServer) throws CertificateException {
        String fingerprint = CertificateFingerprint.of(chain.get(0));
        if (fingerprints.contains(fingerprint)) {
            return;
        }
        String refusal = "the node's certificate is not trusted; if it was replaced, run \"trestle bridge init\" or"
                + " \"trestle connector init\" again, or add its fingerprint " + fingerprint
                + " to the option fingerprints, and restart this program";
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
