package org.trestle.auth.cert;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.bouncycastle.asn1.ASN1UTF8String;
import org.junit.jupiter.api.Test;

/** Uses certificates generated with OpenSSL, to test its encoding of names. */
final class ClientCertificatesTest {
    private static final String DOMAIN = "trestle.test";
    private static final List<String> NOBODY = List.of();
    private static final List<String> ALICE = List.of("alice@trestle.test");

    private final Instant now = certificate("one").getNotBefore().toInstant().plus(Duration.ofDays(1));

    @Test
    void theJidOfACertificateIsTheAccount() {
        assertEquals(ALICE, accounts("one", CertificateJidField.XMPP_ADDR));
        assertEquals(
                List.of("alice@trestle.test", "bob@trestle.test"), accounts("several", CertificateJidField.XMPP_ADDR));
        assertEquals(NOBODY, accounts("elsewhere", CertificateJidField.XMPP_ADDR));
        assertEquals(NOBODY, accounts("not-a-jid", CertificateJidField.XMPP_ADDR));
        assertEquals(NOBODY, accounts("email", CertificateJidField.XMPP_ADDR));
    }

    @Test
    void otherNameTypesAreUsedIfConfigured() {
        assertEquals(ALICE, accounts("email", CertificateJidField.XMPP_ADDR, CertificateJidField.EMAIL));
        assertEquals(ALICE, accounts("dns", CertificateJidField.EMAIL, CertificateJidField.DNS));
        assertEquals(ALICE, accounts("common-name", CertificateJidField.COMMON_NAME));
        assertEquals(NOBODY, accounts("common-name", CertificateJidField.EMAIL));
    }

    @Test
    void onlyTheFirstPresentNameTypeIsUsed() {
        assertEquals(NOBODY, accounts("elsewhere", CertificateJidField.XMPP_ADDR, CertificateJidField.COMMON_NAME));
        assertEquals(
                List.of("alice@trestle.test", "bob@trestle.test"),
                accounts("several", CertificateJidField.XMPP_ADDR, CertificateJidField.DNS));
        assertEquals(
                List.of("eve@trestle.test"),
                accounts("several", CertificateJidField.DNS, CertificateJidField.XMPP_ADDR));
    }

    @Test
    void aCertificateOfAnotherCaIdentifiesNoAccount() {
        assertEquals(NOBODY, accounts("of-strangers", CertificateJidField.XMPP_ADDR));
        assertEquals(NOBODY, accounts("stranger", CertificateJidField.COMMON_NAME));
    }

    @Test
    void aServerCertificateIdentifiesNoAccount() {
        assertEquals(NOBODY, accounts("for-servers", CertificateJidField.XMPP_ADDR));
    }

    @Test
    void acceptsIntermediateCertificates() {
        ClientCertificates certificates = certificates(now, CertificateJidField.XMPP_ADDR);
        assertEquals(ALICE, certificates.accounts(List.of(certificate("lower"), certificate("between")), DOMAIN));
        assertEquals(NOBODY, certificates.accounts(List.of(certificate("lower")), DOMAIN));
        assertEquals(NOBODY, certificates.accounts(List.of(certificate("lower"), certificate("one")), DOMAIN));
    }

    @Test
    void aCertificateExpires() {
        Instant end = certificate("one").getNotAfter().toInstant();
        assertEquals(
                NOBODY,
                certificates(end.plusSeconds(1), CertificateJidField.XMPP_ADDR)
                        .accounts(List.of(certificate("one")), DOMAIN));
        ClientCertificates certificates = certificates(now, CertificateJidField.XMPP_ADDR);
        assertEquals(end, certificates.expiry(List.of(certificate("one"))));
        assertNull(certificates.expiry(List.of(certificate("of-strangers"))));
        assertNull(certificates.expiry(List.of()));
    }

    @Test
    void withoutACaOrACertificateNoAccountIsIdentified() {
        assertEquals(NOBODY, ClientCertificates.NONE.accounts(List.of(certificate("one")), DOMAIN));
        assertEquals(NOBODY, certificates(now, CertificateJidField.XMPP_ADDR).accounts(List.of(), DOMAIN));
    }

    @Test
    void malformedNamesAreIgnoredAndNeverThrow() throws Exception {
        byte[] valid = certificate("one").getEncoded();
        assertEquals(List.of("alice@trestle.test"), xmppAddresses(valid));
        int name = new String(valid, StandardCharsets.ISO_8859_1).indexOf("\14\22alice@trestle.test");
        for (int offset : new int[] {-3, -2, -1, 0, 1, 2}) { // The identifier, both tags and lengths, and the text.
            byte[] changed = valid.clone();
            changed[name + offset] = (byte) (offset == 0 ? 0x16 : offset == -3 ? 0x07 : 0xff);
            assertEquals(List.of(), xmppAddresses(changed), "offset " + offset);
        }
    }

    private static List<String> xmppAddresses(byte[] encoded) throws CertificateException {
        X509Certificate certificate = (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded));
        return OtherNames.of(certificate, OtherNames.XMPP_ADDR, ASN1UTF8String.class);
    }

    private List<String> accounts(String name, CertificateJidField... sources) {
        return certificates(now, sources).accounts(List.of(certificate(name)), DOMAIN);
    }

    private static ClientCertificates certificates(Instant now, CertificateJidField... sources) {
        return new ClientCertificates(List.of(certificate("authority")), List.of(sources), () -> now);
    }

    private static X509Certificate certificate(String name) {
        try (InputStream file = Objects.requireNonNull(
                ClientCertificatesTest.class.getResourceAsStream("/certificates/" + name + ".crt"))) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(file);
        } catch (java.io.IOException | java.security.cert.CertificateException unreadable) {
            throw new IllegalStateException(unreadable);
        }
    }
}
