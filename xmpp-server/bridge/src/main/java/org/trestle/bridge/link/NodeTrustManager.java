package org.trestle.bridge.link;

import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.net.SubjectAltNames;

/**
 * Verifies a node's certificate. It is accepted if its fingerprint is known, which covers self-signed certificates, or
 * if the host's trust store vouches for it and it names the XMPP domain or the node.
 */
final class NodeTrustManager implements X509TrustManager {
    private final List<String> fingerprints;
    private final List<String> names;

    NodeTrustManager(List<String> fingerprints, List<String> names) {
        this.fingerprints = fingerprints;
        this.names = names;
    }

    /** Creates the TLS client for one connection. It may block. */
    static SSLEngine engine(NodeAddress node, String domain, List<String> fingerprints)
            throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {new NodeTrustManager(fingerprints, List.of(domain, node.host()))}, null);
        SSLEngine engine = context.createSSLEngine(SubjectAltNames.ascii(domain), node.port());
        engine.setUseClientMode(true);
        return engine;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        String fingerprint = CertificateFingerprint.of(chain[0]);
        if (fingerprints.contains(fingerprint)) {
            return;
        }
        String refusal = "the node's certificate is not trusted; if it was replaced, run \"trestle bridge init\" or"
                + " \"trestle connector init\" again, or add its fingerprint " + fingerprint
                + " to the option fingerprints, and restart this program";
        if (names.stream().noneMatch(name -> SubjectAltNames.covers(chain[0], name))) {
            throw new CertificateException(refusal);
        }
        try {
            TrustManagerFactory system = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            system.init((KeyStore) null);
            ((X509TrustManager) system.getTrustManagers()[0]).checkServerTrusted(chain, authType);
        } catch (GeneralSecurityException untrusted) {
            throw new CertificateException(refusal, untrusted);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw new CertificateException("this trust manager verifies only nodes");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
