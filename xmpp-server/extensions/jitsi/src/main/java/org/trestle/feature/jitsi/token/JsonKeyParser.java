package org.trestle.feature.jitsi.token;

import java.security.PublicKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jose4j.json.JsonUtil;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/**
 * Reads public keys from JSON: a JWK or a JWK set (RFC 7517), an array of JWKs, a Keycloak realm, or an object that maps
 * key IDs to certificates, as Google publishes it.
 */
final class JsonKeyParser {
    private JsonKeyParser() {}

    /**
     * Parses the public keys in a JSON text. The result is never empty; a text without a usable key causes an
     * exception.
     */
    static List<SigningKey> parse(String text) throws KeyFormatException {
        Map<String, Object> json;
        try {
            json = JsonUtil.parseJson(text.startsWith("[") ? "{\"keys\":" + text + "}" : text);
        } catch (JoseException | RuntimeException malformed) {
            throw new KeyFormatException("incomplete or malformed JSON; copy the whole JWK or JWK set again");
        }
        if (json.get("keys") instanceof List<?> set) {
            return keySet(set);
        }
        if (json.containsKey("kty")) {
            return List.of(key(json));
        }
        if (json.containsKey("jwks_uri")) {
            throw new KeyFormatException("an OpenID discovery document; give the URL in its field \"jwks_uri\"");
        }
        List<SigningKey> keys = new ArrayList<>();
        for (Map.Entry<String, Object> member : json.entrySet()) {
            if (member.getValue() instanceof String value) {
                String id = member.getKey().equals("public_key") ? null : member.getKey();
                for (SigningKey key : EncodedKeyParser.inText(value)) {
                    keys.add(new SigningKey(key.key(), id, key.algorithms()));
                }
            }
        }
        if (keys.isEmpty()) {
            throw new KeyFormatException("JSON that is neither a JWK nor a JWK set");
        }
        return keys;
    }

    /**
     * Parses the members of a JWK set, and skips those that cannot verify signatures (RFC 7517 section 5). Throws if no
     * usable key remains.
     */
    private static List<SigningKey> keySet(List<?> set) throws KeyFormatException {
        List<SigningKey> keys = new ArrayList<>();
        KeyFormatException problem = new KeyFormatException("a JWK set without keys");
        for (Object member : set) {
            if (member instanceof Map<?, ?> jwk) {
                if (jwk.containsKey("d")) {
                    throw KeyFormatException.privateKey();
                }
                try {
                    keys.add(key(jwk));
                } catch (KeyFormatException unusable) {
                    problem = unusable;
                }
            }
        }
        if (keys.isEmpty()) {
            throw problem;
        }
        return keys;
    }

    private static SigningKey key(Map<?, ?> jwk) throws KeyFormatException {
        if (jwk.containsKey("d")) {
            throw KeyFormatException.privateKey();
        }
        String type = String.valueOf(jwk.get("kty"));
        if (type.equals("oct")) {
            throw new KeyFormatException("a shared secret as a JWK; give a file with only the text of the secret");
        }
        if (!List.of("RSA", "EC", "OKP").contains(type)) {
            throw KeyFormatException.unsupportedType();
        }
        if ("enc".equals(jwk.get("use"))
                || (jwk.get("key_ops") instanceof List<?> operations && !operations.contains("verify"))) {
            throw new KeyFormatException("a JWK that is not for verifying signatures; see its \"use\" or \"key_ops\"");
        }
        return SigningKey.of(publicKey(jwk), text(jwk.get("kid")), text(jwk.get("alg")));
    }

    private static PublicKey publicKey(Map<?, ?> jwk) throws KeyFormatException {
        if (!jwk.containsKey("n")
                && !jwk.containsKey("x")
                && jwk.get("x5c") instanceof List<?> chain
                && !chain.isEmpty()) {
            return EncodedKeyParser.inDer(EncodedKeyParser.base64(String.valueOf(chain.get(0))))
                    .key();
        }
        Map<String, Object> parameters = new LinkedHashMap<>();
        for (String name : List.of("kty", "n", "e", "crv", "x", "y")) {
            if (jwk.get(name) instanceof String value) {
                parameters.put(name, value);
            }
        }
        try {
            return PublicJsonWebKey.Factory.newPublicJwk(parameters).getPublicKey();
        } catch (JoseException | RuntimeException invalid) {
            throw new KeyFormatException("a JWK with missing or invalid parameters; copy the whole key again");
        }
    }

    private static @Nullable String text(@Nullable Object value) {
        return value == null ? null : value.toString();
    }
}
