package org.trestle.runtime.pki;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.bouncycastle.pkcs.PKCS12PfxPdu;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.pki.PemText;

/**
 * An operator's file of keys, certificates or certificate signing requests. {@link PkiReader} lists the supported
 * formats.
 *
 * @param name the name that the operator knows, for messages
 * @param path the file's full path on this host; null if it has none
 */
public record PkiFile(String name, byte[] bytes, @Nullable String path) {

    public PkiFile(String name, byte[] bytes) {
        this(name, bytes, null);
    }

    /** Reads a file and uses its path as its name. */
    public static PkiFile of(Path file) throws PkiException {
        try {
            return new PkiFile(file.toString(), Files.readAllBytes(file), file.toString());
        } catch (IOException unreadable) {
            throw new PkiException(
                    file + (Files.notExists(file) ? ": there is no such file" : " cannot be read by this user"),
                    unreadable);
        }
    }

    /** Returns all objects in the file in order. The result is never empty. */
    public List<Object> objects() throws PkiException {
        return PkiReader.read(name, bytes);
    }

    /** Returns the first private key in the file. */
    public PrivateKeyInfo key() throws PkiException {
        List<Object> objects = objects();
        for (Object object : objects) {
            if (object instanceof PrivateKeyInfo key) {
                return key;
            }
            if (object instanceof PKCS12PfxPdu) {
                throw lockedPkcs12();
            }
            if (EncryptedKeys.isEncrypted(object)) {
                throw locked("is locked with a password");
            }
        }
        throw new PkiException(name + " holds no private key" + instead(objects));
    }

    public boolean isPkcs12() throws PkiException {
        return objects().stream().anyMatch(PKCS12PfxPdu.class::isInstance);
    }

    /** Returns the error for a PKCS #12 file that is needed with its key. */
    public PkiException lockedPkcs12() {
        return locked("is a PKCS #12 file (.pfx, .p12): a key with its certificates, locked with a password");
    }

    /** Returns the advice for a PKCS #12 file of which only the certificates are needed. */
    static String extractionAdvice(String name) {
        return "to use its certificates, give the file that \"openssl pkcs12 -in " + name
                + " -nokeys -out certificates.pem\" creates";
    }

    private PkiException locked(String subject) {
        return new PkiException(name + " " + subject + "; unlock it first: pki unlock " + name);
    }

    /** Returns all certificates in file order. The result is never empty. */
    public List<X509CertificateHolder> certificates() throws PkiException {
        List<Object> objects = objects();
        List<X509CertificateHolder> certificates = new ArrayList<>();
        for (Object object : objects) {
            if (object instanceof PKCS12PfxPdu) {
                throw new PkiException(name + " is a PKCS #12 file (.pfx, .p12), which is locked with a password; "
                        + extractionAdvice(name));
            }
            if (object instanceof X509CertificateHolder certificate) {
                certificates.add(certificate);
            }
        }
        if (certificates.isEmpty()) {
            throw new PkiException(name + " holds no certificate" + instead(objects));
        }
        return certificates;
    }

    /**
     * Returns {@link #certificates} as Java objects, omitting those that Java cannot parse, for example because of an
     * unknown key type.
     */
    public List<X509Certificate> readable() throws PkiException {
        List<X509Certificate> certificates = new ArrayList<>();
        CertificateException last = null;
        for (X509CertificateHolder holder : certificates()) {
            try {
                certificates.add(new JcaX509CertificateConverter().getCertificate(holder));
            } catch (CertificateException unusable) {
                last = unusable;
            }
        }
        if (certificates.isEmpty() && last != null) {
            throw new PkiException(name + " holds a certificate that Java cannot read: " + last.getMessage(), last);
        }
        return certificates;
    }

    /** Returns the {@link #readable} certificates in PEM format, without any key or other text that the file contains. */
    public String certificatesAsPem() throws PkiException {
        return PemText.of(readable().toArray());
    }

    private static String instead(List<Object> objects) {
        for (Object object : objects) {
            if (object instanceof PKCS10CertificationRequest) {
                return ", but a certificate signing request: submit it to a certificate authority to obtain "
                        + "the certificate";
            }
            if (object instanceof PrivateKeyInfo) {
                return ", but a private key";
            }
            if (object instanceof X509CertificateHolder) {
                return ", but a certificate; its key is on the host where the certificate signing request "
                        + "was created";
            }
            if (object instanceof PkiReader.Other other) {
                return ", but \"" + other.label() + "\"";
            }
        }
        return "";
    }

    @Override
    public String toString() {
        return "PkiFile[" + name + "]";
    }
}
