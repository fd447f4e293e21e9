package org.trestle.base.crypto;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Computes message digests. Text is encoded as UTF-8, and hexadecimal digits are lower case. */
public final class Digests {
    private Digests() {}

    /** Returns a new digest, given the JCA name of an algorithm that every Java runtime has. */
    public static MessageDigest of(String algorithm) {
        try {
            return MessageDigest.getInstance(algorithm);
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("this Java runtime lacks " + algorithm, missing);
        }
    }

    public static MessageDigest sha256() {
        return of("SHA-256");
    }

    /** SHA-1 is only for protocols that prescribe it. */
    public static MessageDigest sha1() {
        return of("SHA-1");
    }

    public static String sha256Hex(String text) {
        return HexFormat.of().formatHex(sha256().digest(text.getBytes(StandardCharsets.UTF_8)));
    }

    public static String sha1Hex(String text) {
        return sha1Hex(text.getBytes(StandardCharsets.UTF_8));
    }

    public static String sha1Hex(byte[] data) {
        return HexFormat.of().formatHex(sha1().digest(data));
    }
}
