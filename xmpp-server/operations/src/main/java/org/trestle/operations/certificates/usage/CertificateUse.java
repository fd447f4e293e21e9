package org.trestle.operations.certificates.usage;

import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.pki.CertificateProblem;
import org.trestle.runtime.pki.Certificates;

/**
 * A certificate that one service of a node presents.
 *
 * @param service {@code node} for XMPP, call bridges and HTTPS, {@code domain} for the clients of one domain, or {@code relay}
 * @param domain the domain if the service is {@code domain}, and otherwise empty
 * @param problems what is wrong with the certificate for this service, each with its remedy
 */
public record CertificateUse(String service, String domain, String file, Details certificate, List<String> problems) {
    /** The public contents of a certificate. */
    public record Details(
            String sha256, String subject, String issuer, Instant validFrom, Instant validUntil, List<String> names) {}

    public static CertificateUse of(
            String service, String domain, ServerIdentity identity, List<CertificateProblem> problems) {
        X509Certificate certificate = identity.certificate();
        return new CertificateUse(
                service,
                domain,
                identity.certificateFile(),
                new Details(
                        Certificates.fingerprint(certificate),
                        certificate.getSubjectX500Principal().getName(),
                        certificate.getIssuerX500Principal().getName(),
                        certificate.getNotBefore().toInstant(),
                        certificate.getNotAfter().toInstant(),
                        SubjectAltNames.all(certificate)),
                problems.stream()
                        .map(problem -> problem.message() + "; " + problem.remedy())
                        .toList());
    }

    /**
     * Encodes this record as a row of strings for an RPC reply. The names and the problems each take one column, joined
     * with newlines.
     */
    List<String> row() {
        return List.of(
                service,
                domain,
                file,
                certificate.sha256(),
                certificate.subject(),
                certificate.issuer(),
                certificate.validFrom().toString(),
                certificate.validUntil().toString(),
                String.join("\n", certificate.names()),
                String.join("\n", problems));
    }

    static CertificateUse of(List<String> row) {
        Details certificate = new Details(
                row.get(3),
                row.get(4),
                row.get(5),
                Instant.parse(row.get(6)),
                Instant.parse(row.get(7)),
                row.get(8).lines().toList());
        return new CertificateUse(
                row.get(0),
                row.get(1),
                row.get(2),
                certificate,
                row.get(9).lines().toList());
    }
}
