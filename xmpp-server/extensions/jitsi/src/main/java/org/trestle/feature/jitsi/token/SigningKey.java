package org.trestle.feature.jitsi.token;

import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.util.List;
import org.jose4j.keys.EllipticCurves;
import org.jspecify.annotations.Nullable;

/**
 * A public key that verifies tokens.
 *
 * @param id the key ID of a JWK, or null if the key has none
 * @param algorithms the JWS algorithms that may be used with the key; never empty
 */
public record SigningKey(PublicKey key, @Nullable String id, List<String> algorithms) {
    static final List<String> HMAC = List.of("HS256", "HS384", "HS512");
    private static final List<String> RSA = List.of("RS256", "RS384", "RS512", "PS256", "PS384", "PS512");

    /**
     * Derives the algorithms from the type of the key (RFC 7518 section 3.1, RFC 8037).
     *
     * @param algorithm the algorithm to which a JWK is restricted, or null
     */
    static SigningKey of(PublicKey key, @Nullable String id, @Nullable String algorithm) throws KeyFormatException {
        List<String> possible = algorithmsOf(key);
        if (possible.isEmpty()) {
            throw KeyFormatException.unsupportedType();
        }
        if (algorithm != null && !possible.contains(algorithm)) {
            throw new KeyFormatException(
                    "a JWK whose \"alg\" does not fit its key, which is for " + String.join(", ", possible));
        }
        return new SigningKey(key, id, algorithm == null ? possible : List.of(algorithm));
    }

    static boolean isPublicKeyAlgorithm(String algorithm) {
        return RSA.contains(algorithm)
                || List.of("ES256", "ES384", "ES512", "EdDSA").contains(algorithm);
    }

    private static List<String> algorithmsOf(PublicKey key) {
        if (key instanceof ECPublicKey curveKey) {
            return switch (String.valueOf(
                    EllipticCurves.getName(curveKey.getParams().getCurve()))) {
                case EllipticCurves.P_256 -> List.of("ES256");
                case EllipticCurves.P_384 -> List.of("ES384");
                case EllipticCurves.P_521 -> List.of("ES512");
                default -> List.of();
            };
        }
        return key instanceof RSAPublicKey ? RSA : key instanceof EdECPublicKey ? List.of("EdDSA") : List.of();
    }
}
