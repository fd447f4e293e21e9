package org.trestle.feature.federation.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERIA5String;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.OtherName;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.pki.PemText;
import org.trestle.runtime.pki.TestCa;
import org.trestle.runtime.pki.TestCa.CertificateSpec;

final class PeerCertificateVerifierTest {
    private final TestCa ca = TestCa.root("Root");
    private final Map<String, String> authorities =
            Map.of("root", new String(PemText.write(ca.certificate()), StandardCharsets.US_ASCII));
    private final PeerCertificateVerifier verifier = new PeerCertificateVerifier(() -> authorities, Instant::now);

    PeerCertificateVerifierTest() throws Exception {}

    private String objection(CertificateSpec spec, String domain) throws Exception {
        return verifier.objection(List.of(ca.issue(spec).certificate()), domain).orElse("");
    }

    private static CertificateSpec otherName(String type, ASN1Encodable value) {
        return new CertificateSpec("CN=host")
                .and(new GeneralName(GeneralName.otherName, new OtherName(new ASN1ObjectIdentifier(type), value)));
    }

    @Test
    void acceptsEveryKindOfNameThatIdentifiesAServer() throws Exception {
        assertEquals("", objection(new CertificateSpec("CN=x", "*.example.org"), "conference.example.org"));
        assertEquals("", objection(new CertificateSpec("CN=x", "xn--bcher-kva.example"), "bücher.example"));
        assertEquals("", objection(otherName("1.3.6.1.5.5.7.8.5", new DERUTF8String("example.org")), "example.org"));
        assertEquals(
                "",
                objection(otherName("1.3.6.1.5.5.7.8.7", new DERIA5String("_xmpp-server.example.org")), "example.org"));
    }

    @Test
    void refusesNamesThatDoNot() throws Exception {
        for (CertificateSpec spec : List.of(
                new CertificateSpec("CN=example.org"),
                new CertificateSpec("CN=x", "*.example.org"),
                otherName("1.3.6.1.5.5.7.8.5", new DERUTF8String("user@example.org")),
                otherName("1.3.6.1.5.5.7.8.7", new DERIA5String("_xmpp-client.example.org")),
                otherName("1.3.6.1.4.1.311.20.2.3", new DERUTF8String("example.org")))) {
            assertTrue(objection(spec, "example.org").startsWith("the certificate is not for example.org"));
        }
    }

    @Test
    void acceptsServerAuthAloneButNoUnrelatedPurpose() throws Exception {
        assertEquals(
                "",
                objection(
                        new CertificateSpec("CN=x", "example.org").onlyFor(KeyPurposeId.id_kp_serverAuth),
                        "example.org"));
        assertTrue(objection(
                        new CertificateSpec("CN=x", "example.org").onlyFor(KeyPurposeId.id_kp_emailProtection),
                        "example.org")
                .contains("purpose"));
    }

    @Test
    void needsACompleteChainToATrustedCa() throws Exception {
        TestCa intermediate = ca.intermediate("Intermediate");
        X509Certificate leaf =
                intermediate.issue(new CertificateSpec("CN=x", "example.org")).certificate();
        assertEquals(Optional.empty(), verifier.objection(List.of(leaf, intermediate.certificate()), "example.org"));
        assertTrue(verifier.objection(List.of(leaf), "example.org").isPresent());

        TestCa impostor = TestCa.root("Root");
        X509Certificate forged =
                impostor.issue(new CertificateSpec("CN=x", "example.org")).certificate();
        assertTrue(verifier.objection(List.of(forged, impostor.certificate()), "example.org")
                .isPresent());
    }
}
