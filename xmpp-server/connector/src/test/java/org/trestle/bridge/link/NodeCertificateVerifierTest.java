package org.trestle.bridge.link;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.InputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.pki.CertificateFingerprint;
import org.trestle.net.SubjectAltNames;

final class NodeCertificateVerifierTest {
    @Test
    void aCertificateWithoutATrustedIssuerNeedsItsFingerprint() throws Exception {
        X509Certificate[] chain = new X509Certificate[1];
        try (InputStream pem = NodeCertificateVerifierTest.class.getResourceAsStream("/keys/inspected.crt")) {
            chain[0] = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(pem);
        }
        String fingerprint = CertificateFingerprint.of(chain[0]);
        new NodeCertificateVerifier("example.com", null, List.of(fingerprint), List.of("other.example"))
                .verify(List.of(chain), true);

        NodeCertificateVerifier byName =
                new NodeCertificateVerifier("example.com", null, List.of("0".repeat(64)), SubjectAltNames.of(chain[0]));
        String refusal =
                String.valueOf(assertThrows(CertificateException.class, () -> byName.verify(List.of(chain), true))
                        .getMessage());
        assertTrue(refusal.contains(fingerprint) && refusal.contains("bridge init"), refusal);
    }
}
