package org.trestle.xmpp.feature.stanzaid;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;

/** Generates IDs of 96 random bits in URL-safe Base64. Each thread fetches random bytes for many IDs at once. */
final class UnguessableIds {
    /** The length of an ID in characters. */
    static final int LENGTH = 16;

    private static final int BYTES = LENGTH * 6 / 8;
    private static final int AT_ONCE = 256 * BYTES;
    private static final byte[] DIGITS =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".getBytes(StandardCharsets.US_ASCII);

    private static final class Stock {
        final byte[] bytes = new byte[AT_ONCE];
        int used = AT_ONCE;
    }

    private final SecureRandom random = new SecureRandom();
    private final ThreadLocal<Stock> stocks = ThreadLocal.withInitial(Stock::new);

    void write(byte[] out, int at) {
        Stock stock = stocks.get();
        if (stock.used == AT_ONCE) {
            random.nextBytes(stock.bytes);
            stock.used = 0;
        }
        int to = at;
        for (int from = stock.used; from < stock.used + BYTES; from += 3) {
            int bits = (stock.bytes[from] & 0xff) << 16
                    | (stock.bytes[from + 1] & 0xff) << 8
                    | (stock.bytes[from + 2] & 0xff);
            for (int shift = 18; shift >= 0; shift -= 6) {
                out[to++] = DIGITS[bits >> shift & 63];
            }
        }
        stock.used += BYTES;
    }

    /** Writes an ID that depends only on its inputs. It is as hard to guess as {@code secret}, and does not reveal it. */
    static void derive(String secret, byte[] content, byte[] out, int at) {
        try {
            MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
            sha256.update(secret.getBytes(StandardCharsets.UTF_8));
            System.arraycopy(Base64.getUrlEncoder().encode(sha256.digest(content)), 0, out, at, LENGTH);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("every Java runtime has SHA-256", impossible);
        }
    }
}
