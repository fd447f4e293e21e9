package org.trestle.runtime.pki;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.bouncycastle.asn1.ASN1BitString;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1InputStream;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.cms.ContentInfo;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.Pfx;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cms.CMSException;
import org.bouncycastle.cms.CMSSignedData;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.X509TrustedCertificateBlock;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.bouncycastle.pkcs.PKCS12PfxPdu;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.jspecify.annotations.Nullable;

/**
 * Parses an operator's key and certificate files: PEM (RFC 7468), and DER in binary or Base64. DER may be a certificate, a bundle
 * (PKCS #7), a key (PKCS #1, PKCS #8, SEC 1), or a key with certificates (PKCS #12). Nodes and backups store these files as they
 * were given, so every form that a release has accepted must stay readable.
 */
final class PkiReader {
    private static final String BEGIN = "-----BEGIN ";
    private static final Pattern BLOCK = Pattern.compile(
            "-----BEGIN (?<label>(?:[^-\\r\\n]|-(?!----))*+)(?:-----(?<content>(?:[^-]++|-(?!----))*+)-----END \\k<label>-----)?");
    private static final int SEQUENCE = 0x30;

    /** The bundle of all public CAs has less than a tenth of this. */
    private static final int MAX_FILE_BYTES = 4 << 20;

    /** The first bytes of JKS and JCEKS files. */
    private static final Set<String> JAVA_KEY_STORES = Set.of("feedfeed", "cececece");

    private static final String ZIP_ARCHIVE = "504b0304";

    private PkiReader() {}

    /** A PEM block of an unused type, such as key exchange parameters. */
    record Other(String label) {}

    /** Returns the objects in the file. The result is never empty. */
    static List<Object> read(String name, byte[] bytes) throws PkiException {
        if (bytes.length == 0) {
            throw new PkiException(name + " is empty");
        }
        if (bytes.length > MAX_FILE_BYTES) {
            throw new PkiException(name + " is larger than " + (MAX_FILE_BYTES >> 20)
                    + " MiB; give a file with only the keys and certificates that are needed");
        }
        // PEM is ASCII, so without the zeros it is the same in every encoding.
        String text = new String(bytes, StandardCharsets.ISO_8859_1).replace("\0", "");
        // The tag of a sequence is also the digit 0, with which the text before a PEM block may begin.
        if (bytes[0] == SEQUENCE && !text.contains(BEGIN)) {
            return der(name, bytes);
        }
        String magic = HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, 4));
        if (magic.equals(ZIP_ARCHIVE)) {
            throw new PkiException(name + " is a ZIP archive; unpack it, and give the files that it contains");
        }
        if (JAVA_KEY_STORES.contains(magic)) {
            throw new PkiException(name + " is a Java key store (.jks); \"keytool -importkeystore -srckeystore " + name
                    + " -destkeystore new.pfx -deststoretype PKCS12\" converts it to a file that \"pki "
                    + "unlock\" reads");
        }
        List<Object> objects = new ArrayList<>();
        for (Matcher block = BLOCK.matcher(text); block.find(); ) {
            objects.addAll(block(name, block.group("label"), block.group("content")));
        }
        return objects.isEmpty() ? bare(name, text) : objects;
    }

    private static List<Object> block(String name, String label, @Nullable String content) throws PkiException {
        if (content == null) {
            throw new PkiException(name + " is damaged: a block that begins with \"" + BEGIN + label
                    + "\" has no end; is the file truncated?");
        }
        // Web forms and environment variables lose or escape line breaks.
        String lines = content.replace("\\n", "\n")
                .lines()
                .map(line -> line.replaceAll("[^!-~]+", " ").strip())
                .collect(Collectors.joining("\n"));
        try (PEMParser parser =
                new PEMParser(new StringReader(BEGIN + label + "-----\n" + lines + "\n-----END " + label + "-----"))) {
            return kinds(parser.readObject());
        } catch (IOException | RuntimeException unreadable) {
            try {
                // A Windows CA labels PKCS #7 as a certificate.
                return bare(name, lines);
            } catch (PkiException unknown) {
                if (String.valueOf(unreadable.getMessage()).startsWith("unrecognised object")) {
                    return List.of(new Other(label));
                }
                throw new PkiException(
                        name + " is damaged: the content of the block \"" + label + "\" is invalid: "
                                + unreadable.getMessage(),
                        unreadable);
            }
        }
    }

    /** Parses Base64 without BEGIN and END lines, which is how some CAs send certificates. */
    private static List<Object> bare(String name, String text) throws PkiException {
        try {
            byte[] decoded = Base64.getMimeDecoder().decode(text.strip());
            if (decoded.length > 0 && decoded[0] == SEQUENCE) {
                return der(name, decoded);
            }
        } catch (IllegalArgumentException notBase64) {
            // The text is neither PEM nor plain Base64. The exception below reports that.
        }
        throw new PkiException(
                name + " holds neither keys nor certificates: no line -----BEGIN …----- (PEM), and no DER");
    }

    private static List<Object> der(String name, byte[] bytes) throws PkiException {
        try (ASN1InputStream in = new ASN1InputStream(bytes)) {
            return kinds(kind(ASN1Sequence.getInstance(in.readObject())));
        } catch (IOException | RuntimeException unreadable) {
            throw new PkiException(
                    name + " is neither a key nor a certificate, or is damaged: " + unreadable.getMessage(),
                    unreadable);
        }
    }

    /** Identifies the type of a DER object by its first elements. */
    private static Object kind(ASN1Sequence object) throws IOException {
        ASN1Encodable first = object.getObjectAt(0);
        ASN1Encodable second = object.getObjectAt(1);
        if (first instanceof ASN1ObjectIdentifier) {
            return ContentInfo.getInstance(object);
        }
        if (first instanceof ASN1Integer) {
            if (second instanceof ASN1OctetString) {
                ECPrivateKey key = ECPrivateKey.getInstance(object);
                return new PrivateKeyInfo(
                        new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, key.getParametersObject()), key);
            }
            if (second instanceof ASN1Integer) {
                return new PrivateKeyInfo(
                        new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE),
                        RSAPrivateKey.getInstance(object));
            }
            return object.size() > 2 && object.getObjectAt(2) instanceof ASN1OctetString
                    ? PrivateKeyInfo.getInstance(object)
                    : new PKCS12PfxPdu(Pfx.getInstance(object));
        }
        if (second instanceof ASN1OctetString) {
            return new PKCS8EncryptedPrivateKeyInfo(object.getEncoded());
        }
        if (second instanceof ASN1BitString) {
            return SubjectPublicKeyInfo.getInstance(object);
        }
        try {
            return new X509CertificateHolder(object.getEncoded());
        } catch (IOException | RuntimeException failure) {
            return new PKCS10CertificationRequest(object.getEncoded());
        }
    }

    /**
     * Unwraps the keys and certificates in a parsed object, such as a key pair or a PKCS #7 bundle, so that callers see
     * the same types for every file format.
     */
    private static List<Object> kinds(Object object) throws IOException {
        if (object instanceof PEMKeyPair pair) {
            return List.of(pair.getPrivateKeyInfo());
        }
        if (object instanceof X509TrustedCertificateBlock trusted) {
            return List.of(trusted.getCertificateHolder());
        }
        if (object instanceof ContentInfo bundle) {
            try {
                return List.copyOf(new CMSSignedData(bundle).getCertificates().getMatches(null));
            } catch (CMSException unusable) {
                throw new IOException(unusable.getMessage(), unusable);
            }
        }
        return List.of(object);
    }
}
