package org.trestle.cluster.pki;

import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import org.trestle.base.crypto.Digests;

/** SHA-256 over the DER form of a certificate: 64 lower-case hexadecimal digits. */
public final class CertificateFingerprint {

    private CertificateFingerprint() {}

    /** The fingerprint of {@code certificate}. */
    public static String of(X509Certificate certificate) {
        try {
            return HexFormat.of().formatHex(Digests.sha256().digest(certificate.getEncoded()));
        } catch (CertificateEncodingException impossible) {
            throw new IllegalStateException("cannot encode a certificate that was already parsed", impossible);
        }
    }
}
