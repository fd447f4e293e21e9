package org.trestle.runtime.pki;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.pki.PemText;
import org.trestle.net.ServerIdentity;
import org.trestle.net.ServerTls;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.pki.TestCa.CertificateSpec;
import org.trestle.runtime.pki.TestCa.Issued;

/** Tests which chain is sent and whether clients would accept it. */
@Tag("slow")
final class TlsIdentityFileReaderTest {
    private static final Instant NOW = Instant.now();

    @Test
    void buildsTheChainFromCertificatesInAnyOrder() throws Exception {
        TestCa root = TestCa.root("Root");
        TestCa upper = root.intermediate("Upper");
        TestCa lower = upper.intermediate("Lower");
        Issued issued = lower.issue(new CertificateSpec("CN=example.com", "example.com"));
        List<X509Certificate> chain = List.of(issued.certificate(), lower.certificate(), upper.certificate());
        List<X509Certificate> all = new ArrayList<>(chain);
        all.add(root.certificate());
        all.add(lower.certificate());
        for (int i = 0; i < 120; i++) {
            all.add(TestCa.root("Another " + i).certificate());
        }
        Random random = new Random(20);
        for (int i = 0; i < 10; i++) {
            Collections.shuffle(all, random);
            ServerIdentity identity = identity(issued, pem(all), null);
            assertEquals(chain, identity.chain(), "the issuers in order, without the root");
            assertEquals(List.of(), CertificateChecks.problems(identity, "example.com", NOW));
        }
        assertEquals(
                chain,
                identity(issued, pem(List.of(issued.certificate())), pem(all)).chain());
        assertEquals(
                chain,
                identity(issued, pem(List.of(lower.certificate())), pem(all)).chain(),
                "files in wrong order");
    }

    @Test
    void omitsAnExpiredCrossCertificateInAnyOrderIfTheRootIsKnown() throws Exception {
        TestCa root = TestCa.root("New Root");
        TestCa old = TestCa.root("Old Root");
        TestCa retired = TestCa.root("Retired");
        TestCa lower = root.intermediate("Lower");
        Issued issued = lower.issue(new CertificateSpec("CN=example.com", "example.com"));
        // The second certificate for Lower is valid, but leads only to an expired one.
        List<X509Certificate> bundle = new ArrayList<>(List.of(
                lower.certificate(),
                retired.crossSign(lower, Duration.ofDays(9)),
                old.crossSign(retired, Duration.ofDays(-1)),
                old.crossSign(root, Duration.ofDays(-1)),
                root.certificate()));
        Random random = new Random(20);
        for (int i = 0; i < 10; i++) {
            Collections.shuffle(bundle, random);
            ServerIdentity identity = identity(issued, null, pem(bundle));
            assertEquals(List.of(issued.certificate(), lower.certificate()), identity.chain());
            assertEquals(List.of(), CertificateChecks.problems(identity, "example.com", NOW));
            assertNull(CertificateChecks.chainWarning(identity, NOW));
        }
    }

    @Test
    void keepsAValidCrossCertificateInAnyOrder() throws Exception {
        TestCa root = TestCa.root("New Root");
        TestCa old = TestCa.root("Old Root");
        TestCa lower = root.intermediate("Lower");
        Issued issued = lower.issue(new CertificateSpec("CN=example.com", "example.com"));
        X509Certificate cross = old.crossSign(root, Duration.ofDays(9));
        List<X509Certificate> bundle = new ArrayList<>(List.of(
                lower.certificate(),
                root.certificate(),
                cross,
                old.certificate(),
                root.crossSign(old, Duration.ofDays(9))));
        Random random = new Random(21);
        for (int i = 0; i < 10; i++) {
            ServerIdentity identity = identity(issued, null, pem(bundle));
            assertEquals(List.of(issued.certificate(), lower.certificate(), cross), identity.chain());
            assertNull(CertificateChecks.chainWarning(identity, NOW));
            Collections.shuffle(bundle, random);
        }
    }

    @Test
    void objectsToAnExpiredIssuerThatClientsNeed() throws Exception {
        TestCa old = TestCa.root("Old Root");
        TestCa upper = TestCa.root("Upper");
        TestCa lower = upper.intermediate("Lower");
        Issued issued = lower.issue(new CertificateSpec("CN=example.com", "example.com"));
        List<X509Certificate> bundle =
                List.of(lower.certificate(), old.crossSign(upper, Duration.ofDays(-1)), old.certificate());
        List<String> found = CertificateChecks.problems(identity(issued, null, pem(bundle)), "example.com", NOW);
        assertEquals(1, found.size(), found.toString());
        assertEquals("its issuer CN=Upper has expired", found.get(0).replaceFirst(" \\(.*", ""));
    }

    @Test
    void prefersTheNewerCertificateForAKey() throws Exception {
        TestCa root = TestCa.root("Root");
        Issued former = root.issue(
                new CertificateSpec("CN=example.com", "example.com").valid(Duration.ofDays(90), Duration.ofDays(-1)));
        Issued newer = root.issue(new CertificateSpec("CN=example.com", "example.com").with(former.key()));
        ServerIdentity identity = identity(
                former, pem(List.of(former.certificate(), newer.certificate())), pem(List.of(root.certificate())));
        assertEquals(List.of(newer.certificate()), identity.chain());
    }

    @Test
    void explainsAnUnusableKey() throws Exception {
        TestCa root = TestCa.root("Root");
        Issued brainpool = root.issue(new CertificateSpec("CN=a", "a.example").with(TestCa.ec("brainpoolP256r1")));
        PkiException refused =
                assertThrows(PkiException.class, () -> identity(brainpool, PemText.write(brainpool.holder()), null));
        assertEquals(
                "the key a.key uses the curve brainpoolP256r1, which TLS cannot use here; \"pki csr\" creates a key that"
                        + " every client supports, and a request for its certificate",
                refused.getMessage());
        Issued other = root.issue(new CertificateSpec("CN=a", "a.example"));
        refused = assertThrows(PkiException.class, () -> identity(brainpool, PemText.write(other.holder()), null));
        assertEquals(
                "the key a.key does not belong to the certificate a.crt: use the key with which this certificate was"
                        + " requested",
                refused.getMessage());
    }

    @Test
    void reportsWhyClientsWouldRejectACertificate() throws Exception {
        TestCa root = TestCa.root("Root");
        TestCa lower = root.intermediate("Lower");
        assertObjects(
                "it has expired",
                root,
                new CertificateSpec("CN=a", "example.com").valid(Duration.ofDays(9), Duration.ofDays(-1)));
        assertObjects(
                "it is not valid before",
                root,
                new CertificateSpec("CN=a", "example.com").valid(Duration.ofDays(-1), Duration.ofDays(9)));
        assertObjects(
                "it is for a.example, *.b.example, not for example.com",
                root,
                new CertificateSpec("CN=example.com", "a.example", "*.b.example"));
        assertObjects(
                "it is for *.example.com, not for example.com", root, new CertificateSpec("CN=a", "*.example.com"));
        assertObjects("it names no host", root, new CertificateSpec("CN=example.com"));
        assertObjects(
                "its extended key usage does not allow server authentication",
                root,
                new CertificateSpec("CN=a", "example.com").onlyFor(KeyPurposeId.id_kp_clientAuth));
        for (String few : List.of("Ed25519", "Ed448", "RSASSA-PSS")) {
            assertObjects(
                    "its key uses " + few, root, new CertificateSpec("CN=a", "example.com").with(TestCa.key(few)));
        }
        assertObjects(
                "it is signed with SHA1withECDSA",
                root,
                new CertificateSpec("CN=a", "example.com").signed("SHA1withECDSA"));
        Issued alone = lower.issue(new CertificateSpec("CN=a", "example.com"));
        List<String> found =
                CertificateChecks.problems(identity(alone, PemText.write(alone.holder()), null), "example.com", NOW);
        assertEquals(1, found.size(), found.toString());
        assertTrue(found.get(0).startsWith("the certificate of its issuer is missing (CN=Lower)"), found.get(0));
        assertEquals(
                "CN=Lower",
                CertificateChain.missingIssuer(
                        identity(alone, PemText.write(alone.holder()), pem(List.of(root.certificate()))), NOW));
    }

    @Test
    void warnsAboutAChainWithAnUnknownIssuer() throws Exception {
        TestCa root = TestCa.root("Root");
        TestCa upper = root.intermediate("Upper");
        TestCa lower = upper.intermediate("Lower");
        Issued issued = lower.issue(new CertificateSpec("CN=a", "example.com"));
        List<X509Certificate> half = List.of(issued.certificate(), lower.certificate());
        ServerIdentity identity = identity(issued, pem(half), null);
        assertEquals(
                List.of(),
                CertificateChecks.problems(identity, "example.com", NOW),
                "a private root may have an uppercase name");
        assertEquals(
                "the chain of a.crt ends at CN=Upper, which is not known here; unless clients trust it as a root, add its"
                        + " certificate to the file",
                CertificateChecks.chainWarning(identity, NOW));
        assertNull(CertificateChecks.chainWarning(
                identity(issued, pem(half), pem(List.of(upper.certificate(), root.certificate()))), NOW));
    }

    private static void assertObjects(String words, TestCa issuer, CertificateSpec wish) throws Exception {
        ServerIdentity identity = identity(issuer.issue(wish), null, pem(List.of(issuer.certificate())));
        List<String> found = CertificateChecks.problems(identity, "example.com", NOW);
        assertEquals(1, found.size(), found.toString());
        assertEquals(
                words,
                found.get(0).substring(0, Math.min(words.length(), found.get(0).length())));
    }

    @Test
    void ignoresAlternativeNamesThatAreNotHosts() throws Exception {
        Issued issued = TestCa.root("Root")
                .issue(new CertificateSpec("CN=a", "example.com")
                        .and(new GeneralName(GeneralName.rfc822Name, "a@example.com"))
                        .and(new GeneralName(GeneralName.iPAddress, "10.0.0.1"))
                        .and(new GeneralName(GeneralName.uniformResourceIdentifier, "https://example.com"))
                        .and(new GeneralName(new X500Name("CN=Somebody")))
                        .and(new GeneralName(
                                GeneralName.otherName,
                                new org.bouncycastle.asn1.x509.OtherName(
                                        new org.bouncycastle.asn1.ASN1ObjectIdentifier("1.3.6.1.5.5.7.8.5"),
                                        new org.bouncycastle.asn1.DERUTF8String("example.com")))));
        assertEquals(List.of("example.com", "10.0.0.1"), SubjectAltNames.of(issued.certificate()));
        assertEquals(
                List.of(
                        "example.com",
                        "email:a@example.com",
                        "10.0.0.1",
                        "uri:https://example.com",
                        "directory:CN=Somebody",
                        "other:example.com"),
                SubjectAltNames.all(issued.certificate()));
    }

    @Test
    void rejectedRenewalDoesNotReplaceAnAcceptedCertificate() throws Exception {
        TestCa root = TestCa.root("Root");
        byte[] bundle = pem(List.of(root.certificate()));
        ServerIdentity good = identity(root.issue(new CertificateSpec("CN=a", "example.com")), null, bundle);
        ServerIdentity better = identity(root.issue(new CertificateSpec("CN=a", "example.com")), null, bundle);
        ServerIdentity ended = identity(
                root.issue(new CertificateSpec("CN=a", "example.com").valid(Duration.ofDays(9), Duration.ofDays(-1))),
                null,
                bundle);
        CertificateValidator preflight = new CertificateValidator(ServerTls.Provider.AUTO, null);
        preflight.checkRenewal(good, better, "example.com", NOW);
        assertThrows(PkiException.class, () -> preflight.checkRenewal(good, ended, "example.com", NOW));
        preflight.checkRenewal(ended, good, "example.com", NOW);
    }

    private static ServerIdentity identity(
            Issued issued,
            byte @org.jspecify.annotations.Nullable [] certificate,
            byte @org.jspecify.annotations.Nullable [] bundle)
            throws PkiException {
        return TlsIdentityFileReader.read(
                new PkiFile("a.key", issued.keyPem()),
                new PkiFile("a.crt", certificate == null ? PemText.write(issued.holder()) : certificate),
                bundle == null ? null : new PkiFile("ca.crt", bundle),
                NOW);
    }

    private static byte[] pem(List<X509Certificate> certificates) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        certificates.forEach(each -> all.writeBytes(PemText.write(each)));
        return all.toByteArray();
    }
}
