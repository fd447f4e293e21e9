package org.trestle.auth.callbridge;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * Computes fingerprints of secrets for visual comparison. A fingerprint has 16 bits and depends only on the secret, so
 * listings can be compared before the nodes form a cluster. The hash is deliberately slow, so that a logged fingerprint
 * is of little use for guessing the secret. Thread-safe.
 */
final class SecretFingerprint {
    private static final byte[] SALT = "trestle call bridge fingerprint 1".getBytes(StandardCharsets.US_ASCII);
    private static final int ITERATIONS = 4096;
    private static final int BITS = 16;
    private static final Map<String, String> KNOWN = new ConcurrentHashMap<>();

    private SecretFingerprint() {}

    static String of(Secret secret) {
        if (KNOWN.size() > 4 * ReplicatedCallBridgeStore.MAX_CALL_BRIDGES) {
            KNOWN.clear();
        }
        return KNOWN.computeIfAbsent(secret.reveal(), SecretFingerprint::compute);
    }

    private static String compute(String secret) {
        try {
            byte[] print = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(new PBEKeySpec(secret.toCharArray(), SALT, ITERATIONS, BITS))
                    .getEncoded();
            HexFormat hex = HexFormat.of().withUpperCase();
            return hex.toHexDigits(print[0]) + "-" + hex.toHexDigits(print[1]);
        } catch (GeneralSecurityException impossible) {
            throw new IllegalStateException("this Java runtime lacks PBKDF2 with HMAC-SHA-256", impossible);
        }
    }
}
