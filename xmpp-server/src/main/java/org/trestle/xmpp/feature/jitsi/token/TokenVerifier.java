package org.trestle.xmpp.feature.jitsi.token;

import java.nio.charset.StandardCharsets;
import java.security.Key;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import javax.crypto.spec.SecretKeySpec;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwa.AlgorithmConstraints.ConstraintType;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.NumericDate;
import org.jose4j.jwt.consumer.ErrorCodes;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/** Verifies a token against the settings of a domain. The error texts are shown to users. */
final class TokenVerifier {
    /** The tolerated clock difference between the token issuer and this server. */
    private static final int SKEW_SECONDS = 30;

    private final PublicKeyCache keys;
    private final InstantSource clock;

    TokenVerifier(PublicKeyCache keys, InstantSource clock) {
        this.keys = keys;
        this.clock = clock;
    }

    /** Completes with the reason for rejecting the token, or with null if it is valid. The stage never fails. */
    CompletionStage<@Nullable String> rejectionReason(TokenSettings terms, String token) {
        return switch (terms.proof()) {
            case SECRET ->
                now(rejectionReason(
                        terms,
                        token,
                        new SecretKeySpec(terms.key().getBytes(StandardCharsets.UTF_8), "HmacSHA256"),
                        AlgorithmIdentifiers.HMAC_SHA256));
            case KEY ->
                now(rejectionReason(
                        terms, token, PublicKeyCache.read(terms.key()), AlgorithmIdentifiers.RSA_USING_SHA256));
            case KEY_SERVER -> {
                String id = keyId(token);
                yield id == null
                        ? now("the token does not name its signing key")
                        : keys.of(terms.key(), id)
                                .thenApply(key ->
                                        rejectionReason(terms, token, key, AlgorithmIdentifiers.RSA_USING_SHA256));
            }
        };
    }

    private static CompletionStage<@Nullable String> now(@Nullable String rejectionReason) {
        return CompletableFuture.completedFuture(rejectionReason);
    }

    private static @Nullable String keyId(String token) {
        try {
            JsonWebSignature parts = new JsonWebSignature();
            parts.setCompactSerialization(token);
            return parts.getKeyIdHeaderValue();
        } catch (JoseException malformed) {
            return null;
        }
    }

    private @Nullable String rejectionReason(TokenSettings terms, String token, @Nullable Key key, String algorithm) {
        if (key == null) {
            return "the token's signing key is unavailable";
        }
        try {
            JwtClaims claims = new JwtConsumerBuilder()
                    .setVerificationKey(key)
                    .setRelaxVerificationKeyValidation() // Operators may use short secrets.
                    .setJwsAlgorithmConstraints(new AlgorithmConstraints(ConstraintType.PERMIT, algorithm))
                    .setExpectedIssuer(terms.issuer())
                    .setSkipDefaultAudienceValidation()
                    .setAllowedClockSkewInSeconds(SKEW_SECONDS)
                    .setEvaluationTime(NumericDate.fromMilliseconds(clock.millis()))
                    .build()
                    .processToClaims(token);
            return claims.hasClaim(TokenClaims.ROOM) ? null : "the token has no room claim";
        } catch (InvalidJwtException invalid) {
            return describe(invalid);
        }
    }

    private static String describe(InvalidJwtException invalid) {
        if (invalid.hasErrorCode(ErrorCodes.EXPIRED)) {
            return "the token has expired";
        }
        if (invalid.hasErrorCode(ErrorCodes.NOT_YET_VALID)) {
            return "the token is not valid yet";
        }
        if (invalid.hasErrorCode(ErrorCodes.ISSUER_INVALID) || invalid.hasErrorCode(ErrorCodes.ISSUER_MISSING)) {
            return "the token has the wrong issuer";
        }
        return invalid.hasErrorCode(ErrorCodes.SIGNATURE_INVALID)
                ? "the token is signed with another key"
                : "the token is invalid";
    }
}
