package org.trestle.runtime.pki;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.EncryptionException;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8DecryptorProviderBuilder;
import org.bouncycastle.openssl.jcajce.JcePEMDecryptorProviderBuilder;
import org.bouncycastle.operator.InputDecryptorProvider;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.pkcs.PKCS12PfxPdu;
import org.bouncycastle.pkcs.PKCS12SafeBag;
import org.bouncycastle.pkcs.PKCS12SafeBagFactory;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcePKCS12MacCalculatorBuilderProvider;
import org.bouncycastle.pkcs.jcajce.JcePKCSPBEInputDecryptorProviderBuilder;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.cluster.pki.PemText;

/**
 * Decrypts password-protected private keys: PKCS #8 (RFC 5958), the legacy OpenSSL format, and PKCS #12 (RFC 7292)
 * including its certificates.
 */
public final class EncryptedKeys {
    /**
     * Holds the Bouncy Castle provider, which is loaded on first use. It only decrypts key files, and is not registered
     * with the JVM.
     */
    private static final class Ciphers {
        static final BouncyCastleProvider ALL = new BouncyCastleProvider();
    }

    /** The extension of the key file extracted from a PKCS #12 file. */
    public static final String KEY = ".key";

    /** The extension of the certificate file extracted from a PKCS #12 file. */
    public static final String CERTIFICATE = ".crt";

    /**
     * The empty password, written as a single zero character, because PKCS #12 key derivation includes a password's
     * terminating zero.
     */
    private static final char[] NO_PASSWORD = {0};

    private EncryptedKeys() {}

    /**
     * The decrypted content.
     *
     * @param certificates the certificates that were stored with the key
     */
    public record Unlocked(PrivateKeyInfo key, List<X509CertificateHolder> certificates) {}

    /** Returns whether a parsed object is an encrypted key. */
    public static boolean isEncrypted(Object object) {
        return object instanceof PEMEncryptedKeyPair
                || object instanceof PKCS8EncryptedPrivateKeyInfo
                || object instanceof PKCS12PfxPdu;
    }

    /**
     * Returns the name of the file for the decrypted content, or null if nothing in the file is encrypted. An encrypted
     * key keeps its file name. For a PKCS #12 file, the extension is replaced with {@code ending}, which is
     * {@link #KEY} or {@link #CERTIFICATE}.
     */
    public static @Nullable String unlockedName(PkiFile file, String ending) throws PkiException {
        for (Object object : file.objects()) {
            if (object instanceof PKCS12PfxPdu) {
                int dot = file.name().lastIndexOf('.');
                return (dot > 0 ? file.name().substring(0, dot) : file.name()) + ending;
            }
            if (isEncrypted(object)) {
                return file.name();
            }
        }
        return null;
    }

    /** Returns decrypted objects in PEM format, after a line that identifies their source (RFC 7468 section 5.2). */
    public static byte[] copyOf(PkiFile source, List<?> objects) {
        return (originLine(source) + PemText.of(objects.toArray())).getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns whether {@link #copyOf} created {@code copy} from a file with the content of {@code source}. */
    public static boolean isCopyOf(PkiFile copy, PkiFile source) {
        return new String(copy.bytes(), StandardCharsets.US_ASCII).startsWith(originLine(source));
    }

    private static String originLine(PkiFile source) {
        return "Unlocked from the file with the SHA-256 digest "
                + HexFormat.of().formatHex(Digests.sha256().digest(source.bytes())) + "\n";
    }

    /** Decrypts the first encrypted key in a file. */
    public static Unlocked unlock(PkiFile file, char[] password) throws PkiException {
        for (Object object : file.objects()) {
            if (isEncrypted(object)) {
                return unlock(file.name(), object, password);
            }
        }
        // This call throws a more specific error if the file contains no key at all.
        file.key();
        throw new PkiException(file.name() + " is not locked");
    }

    /**
     * Returns the content of a PKCS #12 file that has an empty password. Returns null if the file has a password or is
     * not PKCS #12.
     */
    public static @Nullable Unlocked unlockWithoutPassword(PkiFile file) throws PkiException {
        for (Object object : file.objects()) {
            if (object instanceof PKCS12PfxPdu pkcs12) {
                try {
                    return unlock(file.name(), pkcs12, NO_PASSWORD);
                } catch (PKCSException | RuntimeException locked) {
                    return null; // Decrypting with the wrong key can cause any kind of parse error.
                }
            }
        }
        return null;
    }

    private static Unlocked unlock(String subject, Object locked, char[] password) throws PkiException {
        try {
            if (locked instanceof PKCS12PfxPdu pkcs12) {
                return unlock(subject, pkcs12, password);
            }
            PrivateKeyInfo key = locked instanceof PEMEncryptedKeyPair older
                    ? older.decryptKeyPair(new JcePEMDecryptorProviderBuilder()
                                    .setProvider(Ciphers.ALL)
                                    .build(password))
                            .getPrivateKeyInfo()
                    : ((PKCS8EncryptedPrivateKeyInfo) locked)
                            .decryptPrivateKeyInfo(new JceOpenSSLPKCS8DecryptorProviderBuilder()
                                    .setProvider(Ciphers.ALL)
                                    .build(password));
            return new Unlocked(key, List.of());
        } catch (PKCSException | EncryptionException failure) {
            throw new PkiException("this is not the password of " + subject, failure);
        } catch (IOException | OperatorCreationException unusable) {
            throw new PkiException(subject + " cannot be unlocked: " + unusable.getMessage(), unusable);
        }
    }

    private static Unlocked unlock(String subject, PKCS12PfxPdu pkcs12, char[] password)
            throws PKCSException, PkiException {
        InputDecryptorProvider open = new JcePKCSPBEInputDecryptorProviderBuilder()
                .setProvider(Ciphers.ALL)
                .build(password);
        if (pkcs12.hasMac()
                && !pkcs12.isMacValid(new JcePKCS12MacCalculatorBuilderProvider().setProvider(Ciphers.ALL), password)) {
            throw new PKCSException("wrong password");
        }
        List<PrivateKeyInfo> keys = new ArrayList<>();
        List<X509CertificateHolder> certificates = new ArrayList<>();
        for (var content : pkcs12.getContentInfos()) {
            PKCS12SafeBagFactory bags = content.getContentType().equals(PKCSObjectIdentifiers.encryptedData)
                    ? new PKCS12SafeBagFactory(content, open)
                    : new PKCS12SafeBagFactory(content);
            for (PKCS12SafeBag bag : bags.getSafeBags()) {
                Object value = bag.getBagValue();
                if (value instanceof PKCS8EncryptedPrivateKeyInfo locked) {
                    keys.add(locked.decryptPrivateKeyInfo(open));
                } else if (value instanceof PrivateKeyInfo key) {
                    keys.add(key);
                } else if (value instanceof X509CertificateHolder certificate) {
                    certificates.add(certificate);
                }
            }
        }
        if (keys.isEmpty()) {
            throw new PkiException(
                    subject + " holds only certificates, no private key; " + PkiFile.extractionAdvice(subject)
                            + "; for a server's own certificate, export it again with its key");
        }
        return new Unlocked(keys.get(0), certificates);
    }
}
