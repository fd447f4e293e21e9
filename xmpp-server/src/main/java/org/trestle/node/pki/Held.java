package org.trestle.node.pki;

import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.jspecify.annotations.Nullable;
import org.trestle.net.HostNames;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;

/**
 * Describes one object in a file: a certificate, a certificate signing request, or something else.
 *
 * @param requestFor the subject of a certificate signing request
 */
record Held(
        @Nullable String requestFor,
        @Nullable Issued certificate,
        @Nullable List<String> names,
        @Nullable String words) {

    /** The fields of a certificate other than its alternative names. */
    private record Issued(String subject, String issuer, String serial, Instant from, Instant until, String sha256) {}

    static final Fields<Held> FIELDS = Fields.<Held>of()
            .optional("Request for", "subject", Schema.TEXT, Held::requestFor)
            .optional("Subject", "subject", Schema.TEXT, part(Issued::subject))
            .optional("Subject alternative names", "names", Schema.list(Schema.TEXT), Held::names)
            .optional("Issuer", "issuer", Schema.TEXT, part(Issued::issuer))
            .optional("Serial", "serial", Schema.TEXT, part(Issued::serial))
            .optional("Valid from", "validFrom", Schema.TEXT, part(Issued::from))
            .optional("Valid until", "validUntil", Schema.TEXT, part(Issued::until))
            .optional("SHA-256", "sha256", Schema.TEXT, part(Issued::sha256))
            .optional("Holds", "holds", Schema.TEXT, Held::words);

    private static Fields.Getter<Held, Object> part(Fields.Getter<Issued, Object> part) {
        return held -> held.certificate() == null ? null : part.of(held.certificate());
    }

    static Held of(Object object) {
        if (object instanceof PKCS10CertificationRequest csr) {
            return new Held(csr.getSubject().toString(), null, HostNames.all(csr), null);
        }
        String words = LockedKey.is(object)
                ? "a private key, locked with a password (\"pki unlock\")"
                : object instanceof PrivateKeyInfo
                        ? "a private key"
                        : object instanceof SubjectPublicKeyInfo ? "a public key" : "something else";
        return new Held(null, null, null, words);
    }

    static Held of(X509Certificate certificate) {
        Issued issued = new Issued(
                certificate.getSubjectX500Principal().getName(),
                certificate.getIssuerX500Principal().getName(),
                certificate.getSerialNumber().toString(16),
                certificate.getNotBefore().toInstant(),
                certificate.getNotAfter().toInstant(),
                Certificates.fingerprint(certificate));
        return new Held(null, issued, HostNames.all(certificate), null);
    }
}
