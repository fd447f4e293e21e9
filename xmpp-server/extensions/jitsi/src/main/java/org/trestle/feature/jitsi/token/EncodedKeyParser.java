package org.trestle.feature.jitsi.token;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.ASN1InputStream;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.pkcs.RSAPublicKey;
import org.bouncycastle.asn1.x509.Certificate;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;

/**
 * Finds DER-encoded public keys and certificates, in binary or in base64. PEM markers are optional, and line breaks may
 * be missing, doubled or written as {@code \n}, as they are after a copy from a web page or an environment file.
 */
final class EncodedKeyParser {
    /**
     * Matches the first bytes, in hexadecimal, of a DER-encoded key or certificate: a SEQUENCE that starts with an
     * INTEGER, a certificate's body or an algorithm identifier. Fewer than one in a million random shared secrets match
     * by chance.
     */
    private static final Pattern DER_START =
            Pattern.compile("30(82[01]...(3082|3081|30..06|02)|81..(3081|30..06|02)|[2-7].(30[01].06|02010[01])).*");

    private static final int PREFIX_CHARS = 12;
    private static final Pattern MARKER = Pattern.compile("[-–—]{0,5}(BEGIN|END) [A-Z0-9 ]{3,40}[-–—]{1,5}");
    private static final Pattern WORD = Pattern.compile("[A-Za-z0-9+/_-]+");
    private static final Pattern NOT_BASE64 = Pattern.compile("[^A-Za-z0-9+/_\\s\\h-]");

    private EncodedKeyParser() {}

    static boolean isDer(byte[] bytes) {
        return bytes.length >= 8
                && DER_START.matcher(HexFormat.of().formatHex(bytes, 0, 8)).matches();
    }

    /**
     * Returns the keys in a text, or an empty list if it has none. Nothing after the first certificate is used, because
     * the keys of its issuers must not sign tokens.
     */
    static List<SigningKey> inText(String text) throws KeyFormatException {
        List<SigningKey> keys = new ArrayList<>();
        String plain =
                MARKER.matcher(text.replace("\\r", " ").replace("\\n", " ")).replaceAll("|");
        for (String block : NOT_BASE64.split(plain, -1)) {
            Matcher word = WORD.matcher(block);
            while (word.find()) {
                if (word.end() - word.start() >= PREFIX_CHARS
                        && isDer(base64(block.substring(word.start(), word.start() + PREFIX_CHARS)))) {
                    ASN1Sequence sequence = sequence(base64(block.substring(word.start())));
                    keys.add(key(sequence));
                    if (isCertificate(sequence)) {
                        return keys;
                    }
                    break;
                }
            }
        }
        if (keys.isEmpty() && MARKER.matcher(text).find()) {
            throw KeyFormatException.damaged();
        }
        return keys;
    }

    static SigningKey inDer(byte[] der) throws KeyFormatException {
        return key(sequence(der));
    }

    /** Decodes either alphabet of RFC 4648, and ignores other characters and an incomplete last byte. */
    static byte[] base64(String text) {
        String digits = text.replace('-', '+').replace('_', '/').replaceAll("[^A-Za-z0-9+/]", "");
        return Base64.getDecoder().decode(digits.length() % 4 == 1 ? digits.substring(0, digits.length() - 1) : digits);
    }

    private static ASN1Sequence sequence(byte[] der) throws KeyFormatException {
        try (ASN1InputStream in = new ASN1InputStream(der)) {
            return ASN1Sequence.getInstance(in.readObject());
        } catch (IOException | RuntimeException unreadable) {
            throw KeyFormatException.damaged();
        }
    }

    private static boolean isCertificate(ASN1Sequence sequence) {
        return sequence.size() == 3;
    }

    private static SigningKey key(ASN1Sequence sequence) throws KeyFormatException {
        try {
            if (sequence.getObjectAt(0) instanceof ASN1Integer first) {
                // The first integer tells private keys from public ones. In PKCS #1, #8 and #12 and in SEC 1, a private
                // key starts with a small version number, whereas an RSA public key starts with its large modulus.
                if (first.getValue().bitLength() < Byte.SIZE) {
                    throw KeyFormatException.privateKey();
                }
                return SigningKey.of(rsa(RSAPublicKey.getInstance(sequence)), null, null);
            }
            SubjectPublicKeyInfo info = isCertificate(sequence)
                    ? Certificate.getInstance(sequence).getSubjectPublicKeyInfo()
                    : SubjectPublicKeyInfo.getInstance(sequence);
            return SigningKey.of(publicKey(info), null, null);
        } catch (IOException | GeneralSecurityException | RuntimeException unreadable) {
            throw KeyFormatException.damaged();
        }
    }

    private static PublicKey publicKey(SubjectPublicKeyInfo info)
            throws IOException, GeneralSecurityException, KeyFormatException {
        X509EncodedKeySpec encoded = new X509EncodedKeySpec(info.getEncoded());
        return switch (info.getAlgorithm().getAlgorithm().getId()) {
            // rsaEncryption and id-RSASSA-PSS
            case "1.2.840.113549.1.1.1", "1.2.840.113549.1.1.10" ->
                rsa(RSAPublicKey.getInstance(info.parsePublicKey()));
            // id-ecPublicKey
            case "1.2.840.10045.2.1" -> KeyFactory.getInstance("EC").generatePublic(encoded);
            // id-Ed25519 and id-Ed448
            case "1.3.101.112", "1.3.101.113" -> KeyFactory.getInstance("EdDSA").generatePublic(encoded);
            default -> throw KeyFormatException.unsupportedType();
        };
    }

    private static PublicKey rsa(RSAPublicKey key) throws GeneralSecurityException {
        return KeyFactory.getInstance("RSA")
                .generatePublic(new RSAPublicKeySpec(key.getModulus(), key.getPublicExponent()));
    }
}
