package org.trestle.feature.jitsi.token;

import java.nio.charset.StandardCharsets;
import java.security.Key;
import java.util.Map;
import javax.crypto.spec.SecretKeySpec;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/** Creates tokens as an operator's application would. */
public final class Tokens {
    private Tokens() {}

    public static Key secret(String text) {
        return new SecretKeySpec(text.getBytes(StandardCharsets.UTF_8), "HmacSHA256");
    }

    /** Returns claims from the issuer "desk" for a room, valid for the given number of seconds. */
    public static JwtClaims claims(String room, int seconds) {
        JwtClaims claims = new JwtClaims();
        claims.setIssuer("desk");
        claims.setAudience("jitsi");
        claims.setSubject("*");
        claims.setExpirationTimeMinutesInTheFuture(seconds / 60f);
        claims.setClaim("room", room);
        claims.setClaim("context", Map.of("user", Map.of("name", "Ann <3", "moderator", true)));
        return claims;
    }

    public static String of(JwtClaims claims, @Nullable Key key, String algorithm, @Nullable String id) {
        JsonWebSignature token = new JsonWebSignature();
        token.setPayload(claims.toJson());
        token.setAlgorithmHeaderValue(algorithm);
        token.setDoKeyValidation(false);
        if (algorithm.equals(AlgorithmIdentifiers.NONE)) {
            token.setAlgorithmConstraints(org.jose4j.jwa.AlgorithmConstraints.NO_CONSTRAINTS);
        } else {
            token.setKey(key);
        }
        token.setKeyIdHeaderValue(id);
        try {
            return token.getCompactSerialization();
        } catch (JoseException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Signs with a shared secret. */
    public static String of(JwtClaims claims, String secret) {
        return of(claims, secret(secret), AlgorithmIdentifiers.HMAC_SHA256, null);
    }
}
