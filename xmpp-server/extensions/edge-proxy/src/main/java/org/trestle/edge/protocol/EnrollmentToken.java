package org.trestle.edge.protocol;

import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Locale;
import java.util.zip.CRC32;
import org.trestle.cluster.pki.Base32;

/**
 * The text that the operator copies from {@code trestle edge init} to {@code edge add}.
 *
 * @param secret authenticates the cluster to the edge, once; in hexadecimal
 * @param fingerprint the SHA-256 of the edge's certificate, which authenticates the edge to the cluster; in hexadecimal
 */
public record EnrollmentToken(String secret, String fingerprint) {
    private static final String PREFIX = "trestle-edge-";
    private static final int SECRET_BYTES = 16;
    private static final int BODY_BYTES = SECRET_BYTES + 32;
    private static final int CHECKSUM_BYTES = 4;

    public static EnrollmentToken create(String fingerprint, SecureRandom random) {
        byte[] secret = new byte[SECRET_BYTES];
        random.nextBytes(secret);
        return new EnrollmentToken(HexFormat.of().formatHex(secret), fingerprint);
    }

    /** Parses a token. The message of the {@link IllegalArgumentException} is meant for the operator. */
    public static EnrollmentToken parse(String text) {
        String word = text.strip().toLowerCase(Locale.ROOT);
        if (!word.startsWith(PREFIX)) {
            throw new IllegalArgumentException("this is not the token of an edge, which begins with \"" + PREFIX
                    + "\"; print one on the edge's host with: trestle edge init");
        }
        byte[] bytes = Base32.decode(word.substring(PREFIX.length()));
        if (bytes == null
                || bytes.length != BODY_BYTES + CHECKSUM_BYTES
                || ByteBuffer.wrap(bytes).getInt(BODY_BYTES) != checksum(bytes)) {
            throw new IllegalArgumentException(
                    "the token is damaged: a character is wrong or missing; copy the whole token again");
        }
        return new EnrollmentToken(
                HexFormat.of().formatHex(bytes, 0, SECRET_BYTES),
                HexFormat.of().formatHex(bytes, SECRET_BYTES, BODY_BYTES));
    }

    public String encode() {
        byte[] bytes = Arrays.copyOf(HexFormat.of().parseHex(secret + fingerprint), BODY_BYTES + CHECKSUM_BYTES);
        ByteBuffer.wrap(bytes).putInt(BODY_BYTES, checksum(bytes));
        return PREFIX + Base32.encode(bytes);
    }

    private static int checksum(byte[] bytes) {
        CRC32 checksum = new CRC32();
        checksum.update(bytes, 0, BODY_BYTES);
        return (int) checksum.getValue();
    }

    @Override
    public String toString() {
        return "EnrollmentToken[" + fingerprint + "]";
    }
}
