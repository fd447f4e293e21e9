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
record PkiObjectInfo(
        @Nullable String requestFor,
        @Nullable CertificateInfo certificate,
        @Nullable List<String> names,
        @Nullable String description) {

    /** The fields of a certificate other than its alternative names. */
    private record CertificateInfo(
            String subject, String issuer, String serial, Instant from, Instant until, String sha256) {}

    static final Fields<PkiObjectInfo> FIELDS = Fields.<PkiObjectInfo>of()
            .optional("Request for", "subject", Schema.TEXT, PkiObjectInfo::requestFor)
            .optional("Subject", "subject", Schema.TEXT, part(CertificateInfo::subject))
            .optional("Subject alternative names", "names", Schema.list(Schema.TEXT), PkiObjectInfo::names)
            .optional("Issuer", "issuer", Schema.TEXT, part(CertificateInfo::issuer))
            .optional("Serial", "serial", Schema.TEXT, part(CertificateInfo::serial))
            .optional("Valid from", "validFrom", Schema.TEXT, part(CertificateInfo::from))
            .optional("Valid until", "validUntil", Schema.TEXT, part(CertificateInfo::until))
            .optional("SHA-256", "sha256", Schema.TEXT, part(CertificateInfo::sha256))
            .optional("Holds", "holds", Schema.TEXT, PkiObjectInfo::description);

    private static Fields.Getter<PkiObjectInfo, Object> part(Fields.Getter<CertificateInfo, Object> part) {
        return held -> held.certificate() == null ? null : part.of(held.certificate());
    }

    static PkiObjectInfo of(Object object) {
        if (object instanceof PKCS10CertificationRequest csr) {
            return new PkiObjectInfo(csr.getSubject().toString(), null, HostNames.all(csr), null);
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
        return new PkiObjectInfo(null, issued, HostNames.all(certificate), null);
    }
}
