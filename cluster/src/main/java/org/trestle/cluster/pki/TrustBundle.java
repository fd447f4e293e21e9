package org.trestle.cluster.pki;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bouncycastle.util.io.pem.PemObject;

/**
 * The certificates of nodes that trust each other before they form a cluster. A node that holds the private key of any
 * of them may join, or be joined, without a token. All nodes may also share one certificate. Certificates are matched
 * exactly; their issuer, name and validity period are ignored.
 */
public final class TrustBundle {
    /**
     * The maximum number of certificates. A larger bundle is probably of the wrong kind, such as a browser's CA bundle.
     */
    public static final int MAX_CERTIFICATES = 64;

    private final Map<String, X509Certificate> byFingerprint;

    private TrustBundle(Map<String, X509Certificate> byFingerprint) {
        this.byFingerprint = byFingerprint;
    }

    /** Parses PEM text. A private key in it is an error; other blocks that are not certificates are skipped. */
    public static TrustBundle parse(String pem) throws IOException {
        String source = "the trust bundle";
        if (pem.length() > KeyFiles.MAX_FILE_BYTES) {
            throw new IOException(source + " is longer than " + KeyFiles.MAX_FILE_BYTES + " bytes");
        }
        for (PemObject object : Pem.decode(pem, source)) {
            if (object.getType().endsWith(Pem.PRIVATE_KEY)) {
                throw new IOException(
                        source + " holds a private key, which must not be shared: put only the certificates of the "
                                + "nodes into it");
            }
        }
        Map<String, X509Certificate> found = new LinkedHashMap<>();
        for (X509Certificate certificate : Pem.certificates(pem, source)) {
            found.putIfAbsent(CertificateFingerprint.of(certificate), certificate);
        }
        if (found.size() > MAX_CERTIFICATES) {
            throw new IOException(source + " holds " + found.size() + " certificates; the limit is " + MAX_CERTIFICATES
                    + ": put only the certificates of the nodes into it, not CA certificates");
        }
        return new TrustBundle(found);
    }

    /** Whether the bundle holds exactly this certificate. */
    public boolean contains(X509Certificate certificate) {
        return byFingerprint.containsKey(CertificateFingerprint.of(certificate));
    }

    public Set<String> fingerprints() {
        return Set.copyOf(byFingerprint.keySet());
    }

    /** Returns the certificates in bundle order, without duplicates. */
    public List<X509Certificate> certificates() {
        return List.copyOf(byFingerprint.values());
    }

    /** The certificates as PEM. */
    public byte[] encode() {
        return PemText.of(byFingerprint.values().toArray()).getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public String toString() {
        return "TrustBundle[" + byFingerprint.size() + " certificates]";
    }
}
