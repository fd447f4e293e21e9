package org.trestle.feature.jitsi.token;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TextDecoder;
import org.trestle.cluster.pki.PemText;

/**
 * The public keys in a file. The parser also decides whether a file may be used as a shared secret. A file that
 * resembles a public key is either parsed as one or refused, and is never treated as a secret. Otherwise anyone who
 * knows the public key could sign tokens.
 */
public record SigningKeys(List<SigningKey> keys) {
    public static final int MAX_FILE_BYTES = 256 << 10;
    private static final int MAX_KEYS = 100;

    /**
     * Matches text that looks like the start of a JSON document. A single opening bracket or brace also matches,
     * because pretty-printed JSON has nothing else on its first line.
     */
    private static final Pattern JSON = Pattern.compile("(?s)(\\[\\s*)?\\{\\s*([\"“].*|})?|\\[\\s*]?");

    private static final Pattern JWK_MEMBER = Pattern.compile("\\b(kty|x5c)\\\\?[\"'”]?\\s*:");
    private static final Pattern SSH = Pattern.compile("(ssh-rsa|ssh-ed25519|ecdsa-sha2-\\w+) AAAA|BEGIN SSH2");
    private static final Pattern MARKUP =
            Pattern.compile("(?i)<(\\?xml|!doctype|html|RSAKeyValue|[\\w:]{0,9}EntityDescriptor)");
    private static final Pattern OPENSSL_DUMP = Pattern.compile("Public-Key: \\(|^Modulus=", Pattern.MULTILINE);

    public SigningKeys {
        keys = List.copyOf(keys);
    }

    /** Parses the keys in a file. Returns null if the file contains nothing that resembles a key. */
    public static @Nullable SigningKeys parse(byte[] file) throws KeyFormatException {
        if (file.length > MAX_FILE_BYTES) {
            throw new KeyFormatException("more than " + (MAX_FILE_BYTES >> 10) + " KiB, which is too much for keys");
        }
        List<SigningKey> keys = EncodedKeyParser.isDer(file)
                ? List.of(EncodedKeyParser.inDer(file))
                : inText(TextDecoder.trim(TextDecoder.decode(file)));
        if (keys.size() > MAX_KEYS) {
            throw new KeyFormatException("more than " + MAX_KEYS + " keys; remove those that are not in use");
        }
        return keys.isEmpty() ? null : new SigningKeys(keys);
    }

    private static List<SigningKey> inText(String text) throws KeyFormatException {
        if (text.contains("PRIVATE KEY")) {
            throw KeyFormatException.privateKey();
        }
        if (JSON.matcher(text).matches()) {
            return JsonKeyParser.parse(text);
        }
        if (JWK_MEMBER.matcher(text).find()) {
            throw new KeyFormatException("a JWK that is not plain JSON; remove everything around the outermost braces");
        }
        if (SSH.matcher(text).find()) {
            throw new KeyFormatException("an SSH key; convert it to PEM (ssh-keygen -e -m PKCS8 -f FILE)");
        }
        if (MARKUP.matcher(text).find()) {
            throw new KeyFormatException("HTML or XML; give the key as PEM or JWK");
        }
        List<SigningKey> keys = EncodedKeyParser.inText(text);
        if (keys.isEmpty() && OPENSSL_DUMP.matcher(text).find()) {
            throw new KeyFormatException("the description of a key; give the key as PEM or JWK");
        }
        return keys.isEmpty() ? inSecondEncoding(text) : keys;
    }

    /**
     * Parses keys that have an additional layer of encoding: DER written in hexadecimal, or a whole PEM or JSON file in
     * base64, which is how Kubernetes shows secrets.
     */
    private static List<SigningKey> inSecondEncoding(String text) throws KeyFormatException {
        String hex = text.replaceAll("[\\s:]", "");
        if (hex.length() % 2 == 0 && hex.chars().allMatch(HexFormat::isHexDigit)) {
            byte[] bytes = HexFormat.of().parseHex(hex);
            return EncodedKeyParser.isDer(bytes) ? List.of(EncodedKeyParser.inDer(bytes)) : List.of();
        }
        String decoded = new String(EncodedKeyParser.base64(text), StandardCharsets.UTF_8).strip();
        return decoded.startsWith("-----BEGIN") || JWK_MEMBER.matcher(decoded).find() ? inText(decoded) : List.of();
    }

    /** Returns the keys that may have signed a token with this key ID. A key without an ID fits every token. */
    List<SigningKey> withId(@Nullable String id) {
        return keys.stream()
                .filter(key -> id == null || key.id() == null || id.equals(key.id()))
                .toList();
    }

    public List<String> algorithms() {
        return keys.stream()
                .flatMap(key -> key.algorithms().stream())
                .distinct()
                .toList();
    }

    /**
     * Encodes the keys for storage. A single key without a key ID or an algorithm restriction is encoded as PEM, which
     * earlier releases can read. Anything else is encoded as a JWK set.
     */
    public String encode() throws KeyFormatException {
        SigningKey first = keys.get(0);
        if (keys.size() == 1 && first.equals(SigningKey.of(first.key(), null, null))) {
            return PemText.of(first.key()).strip();
        }
        List<JsonWebKey> set = new ArrayList<>();
        for (SigningKey key : keys) {
            try {
                JsonWebKey jwk = JsonWebKey.Factory.newJwk(key.key());
                jwk.setKeyId(key.id());
                jwk.setAlgorithm(key.algorithms().size() == 1 ? key.algorithms().get(0) : null);
                set.add(jwk);
            } catch (JoseException unsupported) {
                throw KeyFormatException.unsupportedType();
            }
        }
        return new JsonWebKeySet(set).toJson();
    }
}
