package org.trestle.feature.stanzaid;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import org.trestle.base.crypto.Digests;

/** Generates IDs of 96 random bits in URL-safe Base64. Each thread fetches random bytes for many IDs at once. */
final class UnguessableIds {
    /** The length of an ID in characters. */
    static final int LENGTH = 16;

    private static final int BYTES = LENGTH * 6 / 8;
    private static final int BUFFER_BYTES = 256 * BYTES;
    private static final byte[] DIGITS =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".getBytes(StandardCharsets.US_ASCII);

    private static final class RandomBuffer {
        final byte[] bytes = new byte[BUFFER_BYTES];
        int used = BUFFER_BYTES;
    }

    private final SecureRandom random = new SecureRandom();
    private final ThreadLocal<RandomBuffer> buffers = ThreadLocal.withInitial(RandomBuffer::new);

    void write(byte[] out, int at) {
        RandomBuffer buffer = buffers.get();
        if (buffer.used == BUFFER_BYTES) {
            random.nextBytes(buffer.bytes);
            buffer.used = 0;
        }
        int to = at;
        for (int from = buffer.used; from < buffer.used + BYTES; from += 3) {
            int bits = (buffer.bytes[from] & 0xff) << 16
                    | (buffer.bytes[from + 1] & 0xff) << 8
                    | (buffer.bytes[from + 2] & 0xff);
            for (int shift = 18; shift >= 0; shift -= 6) {
                out[to++] = DIGITS[bits >> shift & 63];
            }
        }
        buffer.used += BYTES;
    }

    /**
     * Derives an ID from {@code secret} and {@code content}, and writes it into {@code out} at offset {@code at}. The
     * same inputs always give the same ID. The ID is as hard to guess as the secret, and does not reveal it.
     */
    static void derive(String secret, byte[] content, byte[] out, int at) {
        MessageDigest sha256 = Digests.sha256();
        sha256.update(secret.getBytes(StandardCharsets.UTF_8));
        System.arraycopy(Base64.getUrlEncoder().encode(sha256.digest(content)), 0, out, at, LENGTH);
    }
}
