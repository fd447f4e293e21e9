package org.trestle.admin.certificates;

import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.jspecify.annotations.Nullable;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.EncryptedKeys;

/**
 * Describes one object in a file: a certificate, a certificate signing request, or something else.
 *
 * @param requestFor the subject of a certificate signing request
 */
record PkiObjectInfo(
        @Nullable String requestFor,
        @Nullable CertificateInfo certificate,
        @Nullable List<String> names,
        @Nullable String description) {

    /** The fields of a certificate other than its alternative names. */
    private record CertificateInfo(
            String subject, String issuer, String serial, Instant from, Instant until, String sha256) {}

    static final OutputFields<PkiObjectInfo> FIELDS = OutputFields.of(fields -> fields.optional(
                    "Request for", "subject", OutputSchema.TEXT, PkiObjectInfo::requestFor)
            .optional("Subject", "subject", OutputSchema.TEXT, part(CertificateInfo::subject))
            .optional("Subject alternative names", "names", OutputSchema.list(OutputSchema.TEXT), PkiObjectInfo::names)
            .optional("Issuer", "issuer", OutputSchema.TEXT, part(CertificateInfo::issuer))
            .optional("Serial", "serial", OutputSchema.TEXT, part(CertificateInfo::serial))
            .optional("Valid from", "validFrom", OutputSchema.TEXT, part(CertificateInfo::from))
            .optional("Valid until", "validUntil", OutputSchema.TEXT, part(CertificateInfo::until))
            .optional("SHA-256", "sha256", OutputSchema.TEXT, part(CertificateInfo::sha256))
            .optional("Holds", "holds", OutputSchema.TEXT, PkiObjectInfo::description));

    private static OutputFields.Getter<PkiObjectInfo, Object> part(OutputFields.Getter<CertificateInfo, Object> part) {
        return held -> held.certificate() == null ? null : part.of(held.certificate());
    }

    static PkiObjectInfo of(Object object) {
        if (object instanceof PKCS10CertificationRequest csr) {
            return new PkiObjectInfo(csr.getSubject().toString(), null, SubjectAltNames.all(csr), null);
        }
        String description = EncryptedKeys.isEncrypted(object)
                ? "a private key, locked with a password (\"pki unlock\")"
                : object instanceof PrivateKeyInfo
                        ? "a private key"
                        : object instanceof SubjectPublicKeyInfo ? "a public key" : "something else";
        return new PkiObjectInfo(null, null, null, description);
    }

    static PkiObjectInfo of(X509Certificate certificate) {
        CertificateInfo issued = new CertificateInfo(
                certificate.getSubjectX500Principal().getName(),
                certificate.getIssuerX500Principal().getName(),
                certificate.getSerialNumber().toString(16),
                certificate.getNotBefore().toInstant(),
                certificate.getNotAfter().toInstant(),
                Certificates.fingerprint(certificate));
        return new PkiObjectInfo(null, issued, SubjectAltNames.all(certificate), null);
    }
}
