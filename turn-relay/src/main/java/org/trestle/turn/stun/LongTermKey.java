package org.trestle.turn.stun;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.text.Normalizer;
import org.trestle.base.crypto.Digests;

/** Keys and user hashes of the long-term credential mechanism (RFC 8489 sections 9.2.2, 14.4 and 18.5.1). */
public final class LongTermKey {

    /** Derives the key from {@code password} and {@code username}, which is used exactly as it was received. */
    public static byte[] of(PasswordAlgorithm algorithm, byte[] username, String realm, String password) {
        MessageDigest digest = Digests.of(algorithm.digest());
        digest.update(username);
        digest.update((byte) ':');
        digest.update(opaque(realm).getBytes(StandardCharsets.UTF_8));
        digest.update((byte) ':');
        return digest.digest(opaque(password).getBytes(StandardCharsets.UTF_8));
    }

    public static byte[] of(PasswordAlgorithm algorithm, String username, String realm, String password) {
        return of(algorithm, opaque(username).getBytes(StandardCharsets.UTF_8), realm, password);
    }

    /** Returns the USERHASH that a client sends instead of its name: the 32-byte SHA-256 of {@code username:realm}. */
    public static byte[] userHash(String username, String realm) {
        return Digests.of("SHA-256").digest((opaque(username) + ":" + opaque(realm)).getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Applies the OpaqueString profile (RFC 8265 section 4.2) to valid input: spaces become U+0020, and the result is
     * normalized to NFC. Clients send usernames in this form (RFC 8489 section 14.3).
     */
    public static String opaque(String text) {
        if (isAscii(text)) {
            return text; // Fast path: this method runs for each request, and nearly all text is ASCII.
        }
        StringBuilder mapped = new StringBuilder(text.length());
        text.codePoints()
                .map(point -> Character.getType(point) == Character.SPACE_SEPARATOR ? ' ' : point)
                .forEach(mapped::appendCodePoint);
        return Normalizer.normalize(mapped, Normalizer.Form.NFC);
    }

    private static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) > 0x7f) {
                return false;
            }
        }
        return true;
    }

    private LongTermKey() {}
}
