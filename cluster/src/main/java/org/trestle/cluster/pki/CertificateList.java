package org.trestle.cluster.pki;

import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;

/** Encodes a non-empty list of certificates for a table row. */
public final class CertificateList {
    private CertificateList() {}

    public static byte[] encode(List<X509Certificate> certificates) {
        return PemText.write(certificates.toArray());
    }

    public static List<X509Certificate> decode(byte[] row) throws IOException {
        return Pem.certificates(Pem.text(row), "a member's recorded certificate");
    }
}
