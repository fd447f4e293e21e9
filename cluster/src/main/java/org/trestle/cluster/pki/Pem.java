package org.trestle.cluster.pki;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;

/** Reads the cluster's own keys, certificates and certificate requests, which {@link PemText} has written. */
final class Pem {
    static final String CERTIFICATE = "CERTIFICATE";
    static final String PRIVATE_KEY = "PRIVATE KEY";
    static final String REQUEST = "CERTIFICATE REQUEST";

    private Pem() {}

    /** Returns all blocks of {@code text} in order. {@code source} identifies the text in error messages. */
    static List<PemObject> decode(String text, String source) throws IOException {
        List<PemObject> objects = new ArrayList<>();
        try (PemReader reader = new PemReader(new StringReader(text))) {
            for (PemObject next = reader.readPemObject(); next != null; next = reader.readPemObject()) {
                objects.add(next);
            }
        } catch (IOException | RuntimeException malformed) {
            throw new IOException(source + " is not readable as PEM: " + malformed.getMessage(), malformed);
        }
        return objects;
    }

    static byte[] one(String text, String type, String source) throws IOException {
        for (PemObject object : decode(text, source)) {
            if (object.getType().equals(type)) {
                return object.getContent();
            }
        }
        throw new IOException(source + " has no \"BEGIN " + type + "\" block");
    }

    static List<X509Certificate> certificates(String text, String source) throws IOException {
        List<X509Certificate> found = new ArrayList<>();
        for (PemObject object : decode(text, source)) {
            if (object.getType().equals(CERTIFICATE)) {
                found.add(certificate(object.getContent(), source));
            }
        }
        if (found.isEmpty()) {
            throw new IOException(source + " has no \"BEGIN " + CERTIFICATE + "\" block");
        }
        return found;
    }

    static X509Certificate certificate(byte[] der, String source) throws IOException {
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
        } catch (CertificateException malformed) {
            throw new IOException(
                    source + " holds a certificate that cannot be read: " + malformed.getMessage(), malformed);
        }
    }

    static PrivateKey ecKey(String text, String source) throws IOException {
        byte[] der = one(text, PRIVATE_KEY, source);
        try {
            return KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(der));
        } catch (GeneralSecurityException malformed) {
            throw new IOException(source + " holds a key that cannot be read: " + malformed.getMessage(), malformed);
        }
    }

    static String text(byte[] pem) {
        return new String(pem, StandardCharsets.US_ASCII);
    }
}
