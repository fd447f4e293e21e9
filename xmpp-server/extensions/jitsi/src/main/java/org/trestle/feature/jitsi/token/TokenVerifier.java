package org.trestle.feature.jitsi.token;

import java.nio.charset.StandardCharsets;
import java.security.Key;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.spec.SecretKeySpec;
import org.jose4j.jwa.AlgorithmConstraints;
import org.jose4j.jwa.AlgorithmConstraints.ConstraintType;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.NumericDate;
import org.jose4j.jwt.consumer.ErrorCodes;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jose4j.lang.JoseException;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a token against the settings of a domain. The key determines the permitted algorithms, and the token only
 * chooses among them (RFC 8725 section 3.1). The error texts are shown to users. Thread-safe.
 */
final class TokenVerifier {
    /** The tolerated clock difference between the token issuer and this server. */
    private static final int SKEW_SECONDS = 30;

    /** The maximum number of keys against which one token is checked. It limits the work that one login can cause. */
    private static final int MAX_KEYS_TRIED = 8;

    private static final int MAX_PARSED_SETTINGS = 256;
    private static final String WRONG_KEY = "the token is signed with another key";
    private static final String NO_KEY_ID = "the token does not name its signing key";
    private static final String UNKNOWN_KEY_ID = "no key has the token's key ID (kid)";

    /** The unverified header of a token. */
    private record Header(String algorithm, @Nullable String keyId) {}

    /**
     * The parsed form of the configured key: either its public keys, or the reason why it cannot be used. If both
     * fields are null, the key is a shared secret.
     */
    private record StoredKey(
            @Nullable SigningKeys keys, @Nullable String problem) {}

    private final KeyServerClient keyServer;
    private final InstantSource clock;
    private final Map<TokenSettings, StoredKey> parsed = new ConcurrentHashMap<>();

    TokenVerifier(KeyServerClient keyServer, InstantSource clock) {
        this.keyServer = keyServer;
        this.clock = clock;
    }

    /** Completes with the reason for rejecting the token, or with null if it is valid. The stage never fails. */
    CompletionStage<@Nullable String> rejectionReason(TokenSettings settings, String token) {
        Header header = header(token);
        if (header == null) {
            return completed(describeMalformed(token));
        }
        if (header.algorithm().equalsIgnoreCase("none")) {
            return completed("the token is not signed (its algorithm is none)");
        }
        if (settings.proof() != TokenSettings.KeyType.KEY_SERVER) {
            return completed(verifyWithStoredKey(settings, token, header));
        }
        if (!SigningKey.isPublicKeyAlgorithm(header.algorithm())) {
            return completed(wrongAlgorithm(header, "the key server's keys are for RS, PS, ES or EdDSA signatures"));
        }
        return keyServer
                .find(settings.key(), header.keyId())
                .thenApply(lookup -> lookup instanceof KeyLookupResult.Found found
                        ? verify(settings, token, header, found.keys())
                        : describeLookup(lookup, header));
    }

    private static CompletionStage<@Nullable String> completed(@Nullable String rejectionReason) {
        return CompletableFuture.completedFuture(rejectionReason);
    }

    private static @Nullable Header header(String token) {
        try {
            JsonWebSignature signature = new JsonWebSignature();
            signature.setCompactSerialization(token);
            String algorithm = signature.getAlgorithmHeaderValue();
            Object id = signature.getHeaders().getObjectHeaderValue("kid");
            // Accept only short alphanumeric algorithm names, because the name is quoted in error messages and logs.
            return algorithm != null && algorithm.matches("[A-Za-z0-9]{1,12}")
                    ? new Header(algorithm, id == null ? null : id.toString())
                    : null;
        } catch (JoseException | RuntimeException malformed) {
            return null;
        }
    }

    private @Nullable String verifyWithStoredKey(TokenSettings settings, String token, Header header) {
        if (parsed.size() > MAX_PARSED_SETTINGS) {
            parsed.clear();
        }
        StoredKey stored = parsed.computeIfAbsent(settings, TokenVerifier::parse);
        if (stored.problem() != null) {
            return "the server's token key must be set again, because it contains " + stored.problem();
        }
        if (stored.keys() != null) {
            return verify(settings, token, header, stored.keys());
        }
        if (!SigningKey.HMAC.contains(header.algorithm())) {
            return wrongAlgorithm(header, "the server has a shared secret for " + String.join(", ", SigningKey.HMAC));
        }
        Key secret = new SecretKeySpec(settings.key().getBytes(StandardCharsets.UTF_8), "HMAC");
        return verifySignatureAndClaims(settings, token, header, secret);
    }

    private static StoredKey parse(TokenSettings settings) {
        try {
            return new StoredKey(settings.publicKeys(), null);
        } catch (KeyFormatException unusable) {
            return new StoredKey(null, unusable.getMessage());
        }
    }

    private @Nullable String verify(TokenSettings settings, String token, Header header, SigningKeys keys) {
        List<SigningKey> named = keys.withId(header.keyId());
        if (named.isEmpty()) {
            return UNKNOWN_KEY_ID;
        }
        List<SigningKey> candidates = named.stream()
                .filter(key -> key.algorithms().contains(header.algorithm()))
                .toList();
        if (candidates.isEmpty()) {
            return wrongAlgorithm(header, "the key is for " + String.join(", ", new SigningKeys(named).algorithms()));
        }
        if (candidates.size() > MAX_KEYS_TRIED) {
            return NO_KEY_ID + ", and more than " + MAX_KEYS_TRIED + " keys would have to be tried";
        }
        for (SigningKey key : candidates) {
            String reason = verifySignatureAndClaims(settings, token, header, key.key());
            if (!WRONG_KEY.equals(reason)) {
                return reason;
            }
        }
        return WRONG_KEY;
    }

    private @Nullable String verifySignatureAndClaims(TokenSettings settings, String token, Header header, Key key) {
        try {
            JwtConsumerBuilder consumer = new JwtConsumerBuilder();
            if (!settings.otherIssuers().contains(TokenSettings.ANY)) {
                consumer.setExpectedIssuers(true, settings.issuers().toArray(String[]::new));
            }
            if (settings.audiences().isEmpty()) {
                consumer.setSkipDefaultAudienceValidation();
            } else {
                consumer.setExpectedAudience(true, settings.audiences().toArray(String[]::new));
            }
            JwtClaims claims = consumer.setVerificationKey(key)
                    .setRelaxVerificationKeyValidation() // Do not enforce a minimum length for shared secrets.
                    .setJwsAlgorithmConstraints(new AlgorithmConstraints(ConstraintType.PERMIT, header.algorithm()))
                    .setAllowedClockSkewInSeconds(SKEW_SECONDS)
                    .setEvaluationTime(NumericDate.fromMilliseconds(clock.millis()))
                    .build()
                    .processToClaims(token);
            return claims.hasClaim(TokenClaims.ROOM) ? null : "the token has no room claim";
        } catch (InvalidJwtException invalid) {
            return describe(invalid, token, header);
        }
    }

    private static String wrongAlgorithm(Header header, String expected) {
        return "the token is signed with " + header.algorithm() + ", but " + expected;
    }

    private static String describeMalformed(String token) {
        long signature = token.chars().filter(character -> character == '.').count() + 1;
        if (signature == 5) {
            return "the token is encrypted (JWE), but only signed tokens are supported";
        }
        return signature == 3
                ? "the token's header is not base64url-encoded JSON with an algorithm (alg)"
                : "the token is not a JWT, which has three parts separated by dots";
    }

    private static String describeLookup(KeyLookupResult lookup, Header header) {
        if (lookup instanceof KeyLookupResult.Absent absent) {
            return (header.keyId() == null ? NO_KEY_ID : "the token's signing key is unavailable")
                    + ": the key server answered with HTTP status " + absent.status();
        }
        return (header.keyId() == null ? NO_KEY_ID + ", and " : "the token's signing key is unavailable: ")
                + ((KeyLookupResult.Failed) lookup).reason();
    }

    private static String describe(InvalidJwtException invalid, String token, Header header) {
        if (invalid.hasErrorCode(ErrorCodes.EXPIRED)) {
            return "the token has expired";
        }
        if (invalid.hasErrorCode(ErrorCodes.NOT_YET_VALID)) {
            return "the token is not valid yet";
        }
        if (invalid.hasErrorCode(ErrorCodes.ISSUER_MISSING)) {
            return "the token has no issuer claim (iss)";
        }
        if (invalid.hasErrorCode(ErrorCodes.ISSUER_INVALID)) {
            return "the token has the wrong issuer";
        }
        if (invalid.hasErrorCode(ErrorCodes.AUDIENCE_MISSING)) {
            return "the token has no audience claim (aud)";
        }
        if (invalid.hasErrorCode(ErrorCodes.AUDIENCE_INVALID)) {
            return "the token has the wrong audience";
        }
        if (invalid.hasErrorCode(ErrorCodes.SIGNATURE_INVALID)) {
            return WRONG_KEY;
        }
        if (invalid.hasErrorCode(ErrorCodes.MALFORMED_CLAIM)) {
            return "a claim of the token has the wrong type: exp, nbf and iat must be numbers, and iss, sub and jti strings";
        }
        if (TokenClaims.of(token) == null) {
            return "the token's payload is not base64url-encoded JSON with unique claim names";
        }
        return invalid.getCause() == null
                ? "the token's times are inconsistent: exp is before nbf or iat"
                : "the token's " + header.algorithm()
                        + " signature cannot be checked: it is malformed, or the header has critical extensions (crit)";
    }
}
