package org.trestle.runtime.pki;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cms.CMSAbsentContent;
import org.bouncycastle.cms.CMSProcessableByteArray;
import org.bouncycastle.cms.CMSSignedDataGenerator;
import org.bouncycastle.util.CollectionStore;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.pki.PemText;
import org.trestle.net.RemoteServerTrustManager;
import org.trestle.net.ServerIdentity;

/** Tests the same keys and certificates in the file formats that operators have. */
@Tag("slow")
final class PkiFileTest {
    private final TestCa root = root();
    private final TestCa.Issued issued = issued();

    private static TestCa root() {
        try {
            return TestCa.root("Root");
        } catch (Exception impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private TestCa.Issued issued() {
        try {
            return root.issue(new TestCa.CertificateSpec("CN=example.com", "example.com"));
        } catch (Exception impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private List<X509CertificateHolder> both() throws Exception {
        return List.of(
                issued.holder(), new X509CertificateHolder(root.certificate().getEncoded()));
    }

    @Test
    void aBundleIsReadHoweverItWasSaved() throws Exception {
        String text = new String(PemText.write(both().toArray()), StandardCharsets.US_ASCII);
        Map<String, byte[]> files = new LinkedHashMap<>();
        files.put("as it is", utf8(text));
        files.put("of Windows", utf8(text.replace("\n", "\r\n")));
        files.put("of an old Mac", utf8(text.replace("\n", "\r")));
        files.put("with a byte order mark", utf8("\ufeff" + text));
        files.put("of Notepad", ("\ufeff" + text).getBytes(StandardCharsets.UTF_16LE));
        files.put("of PowerShell", ("\ufeff" + text).getBytes(StandardCharsets.UTF_16BE));
        files.put("UTF-16 without a mark", text.getBytes(StandardCharsets.UTF_16LE));
        files.put("indented by a web page", utf8(text.replaceAll("(?m)^", "\u2003")));
        files.put("indented", utf8(text.replaceAll("(?m)^", "    ")));
        files.put("with blanks behind", utf8(text.replaceAll("(?m)$", " \t")));
        files.put("without an end of line", utf8(text.strip()));
        files.put("on one line", utf8(text.replaceAll("(?m)(^[A-Za-z0-9+/=]+)\n(?=[A-Za-z0-9+/=])", "$1")));
        files.put("from a web form", utf8(text.replace("\n", "")));
        files.put("from a variable", utf8(text.replace("\n", "\\n")));
        files.put(
                "of openssl pkcs12",
                utf8(
                        text.replace(
                                "-----BEGIN",
                                "Bag Attributes\n    localKeyID: 54 69 6D 65\nsubject=CN = ü\nKey Attributes: <No Attributes>\n-----BEGIN")));
        files.put("with parameters of a key exchange", utf8(text + """
                -----BEGIN DH PARAMETERS-----
                MAYCAQcCAQI=
                -----END DH PARAMETERS-----
                """));
        files.put("PKCS #7", bundle().getEncoded());
        files.put("PKCS #7 in text", pem("PKCS7", bundle().toASN1Structure()));
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            assertEquals(both(), new PkiFile("a", file.getValue()).certificates(), file.getKey());
        }
    }

    private org.bouncycastle.cms.CMSSignedData bundle() throws Exception {
        CMSSignedDataGenerator generator = new CMSSignedDataGenerator();
        generator.addCertificates(new CollectionStore<>(both()));
        return generator.generate(new CMSProcessableByteArray(new byte[0]));
    }

    @Test
    void derAndBase64WithoutPemMarkersAreRead() throws Exception {
        byte[] der = issued.holder().getEncoded();
        assertEquals(List.of(issued.holder()), new PkiFile("a.cer", der).certificates());
        byte[] more = java.util.Arrays.copyOf(der, der.length + 1);
        more[der.length] = '\n';
        assertEquals(List.of(issued.holder()), new PkiFile("a.cer", more).certificates(), "an editor added a line");
        assertEquals(
                List.of(issued.holder()),
                new PkiFile("a", java.util.Base64.getMimeEncoder().encode(der)).certificates());
    }

    @Test
    void keysAreReadInEveryForm() throws Exception {
        KeyPair rsa = TestCa.key("RSA");
        PrivateKeyInfo one = PrivateKeyInfo.getInstance(rsa.getPrivate().getEncoded());
        PrivateKeyInfo other =
                PrivateKeyInfo.getInstance(issued.key().getPrivate().getEncoded());
        Map<String, byte[]> files = new LinkedHashMap<>();
        files.put("PKCS #8", pem("PRIVATE KEY", one));
        files.put("PKCS #8 DER", one.getEncoded());
        files.put("PKCS #1", pem("RSA PRIVATE KEY", one.parsePrivateKey()));
        files.put("PKCS #1 DER", one.parsePrivateKey().toASN1Primitive().getEncoded());
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            assertEquals(one.parsePrivateKey(), key(file).parsePrivateKey(), file.getKey());
        }
        files.clear();
        ASN1Encodable sec1 = org.bouncycastle.asn1.sec.ECPrivateKey.getInstance(other.parsePrivateKey());
        files.put("PKCS #8", pem("PRIVATE KEY", other));
        files.put("SEC 1", pem("EC PRIVATE KEY", sec1));
        files.put("SEC 1 DER", sec1.toASN1Primitive().getEncoded());
        files.put(
                "SEC 1 with its curve before it",
                join(
                        pem("EC PARAMETERS", other.getPrivateKeyAlgorithm().getParameters()),
                        pem("EC PRIVATE KEY", sec1)));
        files.put("behind its certificate", join(PemText.write(issued.holder()), issued.keyPem()));
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            assertTrue(KeyAlgorithm.matches(key(file), issued.holder().getSubjectPublicKeyInfo()), file.getKey());
            ServerIdentity identity = TlsIdentityFileReader.read(
                    new PkiFile("a.key", file.getValue()),
                    new PkiFile("a.crt", PemText.write(issued.holder())),
                    null,
                    Instant.now());
            assertEquals("EC", identity.key().getAlgorithm(), file.getKey());
        }
    }

    private static PrivateKeyInfo key(Map.Entry<String, byte[]> file) throws PkiException {
        return new PkiFile(file.getKey(), file.getValue()).key();
    }

    @Test
    void errorDescribesTheActualContent() throws Exception {
        byte[] request = PemText.write(
                Certificates.request(CertificateSubject.parse(List.of("CN:example.com")), new SecureRandom())
                        .request());
        assertErrorContains(
                "a.crt holds no certificate, but a certificate signing request: submit it to a certificate authority to obtain the certificate",
                request);
        assertErrorContains("a.crt holds no certificate, but a private key", issued.keyPem());
        assertErrorContains("a.crt is empty", new byte[0]);
        assertErrorContains("a.crt holds neither keys nor certificates", utf8("<html>\n<p>Please log in</p>\n"));
        assertErrorContains(
                "a.crt holds no certificate, but \"OPENSSH PRIVATE KEY\"",
                utf8("-----BEGIN OPENSSH PRIVATE KEY-----\nAAAA\n-----END OPENSSH PRIVATE KEY-----\n"));
        String text = new String(PemText.write(issued.holder()), StandardCharsets.US_ASCII);
        assertErrorContains(
                "a.crt is damaged: a block that begins with \"-----BEGIN CERTIFICATE\" has no end",
                utf8(text.substring(0, 300)));
        assertErrorContains("a.crt is damaged", utf8(text.replaceFirst("(?m)^[A-Za-z0-9+/]{64}\n", "")));
    }

    private static void assertErrorContains(String words, byte[] bytes) {
        PkiException refused = assertThrows(PkiException.class, () -> new PkiFile("a.crt", bytes).certificates());
        assertTrue(String.valueOf(refused.getMessage()).startsWith(words), refused.getMessage());
    }

    /** A corrupted file is either parsed or refused with a message. */
    @Test
    void damagedFilesAreRefusedWithAMessage() throws Exception {
        Random random = new Random(20);
        List<byte[]> files = new ArrayList<>(List.of(
                PemText.write(both().toArray()),
                issued.keyPem(),
                issued.holder().getEncoded(),
                bundle().getEncoded()));
        int refused = 0;
        for (int i = 0; i < 4_000; i++) {
            byte[] damaged = files.get(i % files.size()).clone();
            for (int change = random.nextInt(4); change >= 0; change--) {
                damaged[random.nextInt(damaged.length)] = (byte) random.nextInt(256);
            }
            damaged = java.util.Arrays.copyOf(
                    damaged, random.nextInt(4) == 0 ? random.nextInt(damaged.length) : damaged.length);
            try {
                new PkiFile("a", damaged).objects().forEach(Object::hashCode);
            } catch (PkiException inWords) {
                refused++;
            }
        }
        assertTrue(refused > 500, refused + " refused");
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] join(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }

    private static byte[] pem(String label, ASN1Encodable object) throws Exception {
        java.io.StringWriter text = new java.io.StringWriter();
        try (PemWriter writer = new PemWriter(text)) {
            writer.writeObject(new PemObject(label, object.toASN1Primitive().getEncoded()));
        }
        return utf8(text.toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"CERTIFICATE", "PKCS7", "PKCS #7 SIGNED DATA", "CMS", "X509 CERTIFICATE"})
    void aBlockIsJudgedByItsContent(String label) throws Exception {
        CMSSignedDataGenerator bundle = new CMSSignedDataGenerator();
        bundle.addCertificates(new CollectionStore<>(both()));
        byte[] chain = PemText.write(
                new PemObject(label, bundle.generate(new CMSAbsentContent()).getEncoded()));
        String pem = new PkiFile("certnew.p7b", chain).certificatesAsPem();
        assertEquals(
                Set.of(issued.certificate(), root.certificate()),
                Set.copyOf(RemoteServerTrustManager.certificates(pem)));
        byte[] single = PemText.write(new PemObject(label, issued.holder().getEncoded()));
        assertEquals(List.of(issued.holder()), new PkiFile("single", single).certificates());
    }

    @Test
    void textBeforeABlockMayBeginWithTheDigitZero() throws Exception {
        String text = "0 s:CN = example.com\n" + new String(PemText.write(issued.holder()), StandardCharsets.US_ASCII);
        assertEquals(List.of(issued.holder()), new PkiFile("copied", utf8(text)).certificates());
    }

    @ParameterizedTest
    @CsvSource({"feedfeed00000002, keytool", "cececece00000002, keytool", "504b03041400, unpack it"})
    void aContainerIsRefusedWithTheNextStep(String start, String advice) {
        PkiFile file = new PkiFile("site.crt", HexFormat.of().parseHex(start));
        assertTrue(
                String.valueOf(assertThrows(PkiException.class, file::objects).getMessage())
                        .contains(advice));
    }
}
