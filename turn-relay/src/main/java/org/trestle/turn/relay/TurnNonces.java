package org.trestle.turn.relay;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.InvalidKeyException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.trestle.base.address.TransportAddress;
import org.trestle.base.crypto.Hmac;

/**
 * Creates and verifies stateless nonces (RFC 8489 section 9.2). A nonce consists of a time slot number and an HMAC of
 * that slot and the five-tuple, so the relay can recognize its own nonces and determine their age. The key rotates
 * every {@link #SLOTS_PER_ERA} slots. Confined to one event loop.
 */
final class TurnNonces {
    /**
     * The nonce prefix ("nonce cookie", RFC 8489 section 9.2) that announces support for password algorithms (feature
     * bit 0).
     */
    static final String COOKIE = "obMatJos2gAAA";

    /**
     * The nonce prefix ("nonce cookie", RFC 8489 section 9.2) that announces both password algorithms and username
     * anonymity (feature bit 1), which lets the client send USERHASH.
     */
    static final String COOKIE_WITH_ANONYMITY = "obMatJos2wAAA";

    /** The length in characters of a nonce with a cookie. */
    static final int FULL_LENGTH = 24;

    /**
     * The length in characters of a shortened nonce. It is used when a full nonce would make the response too large for
     * the limit that prevents amplification attacks.
     */
    static final int SHORT_LENGTH = 12;

    /**
     * The length in characters of the shortest nonce that the relay issues. Such a nonce contains 40 bits of the HMAC.
     */
    static final int MIN_LENGTH = 8;

    private static final int SLOTS_PER_LIFETIME = 4;
    private static final int SLOTS_PER_ERA = 64;

    private final long slotNanos;
    private final NonceSecret secret;
    private final Mac mac;
    private final Mac keyMac;
    private final byte[][] keys = new byte[2][];
    private final long[] eras = {-1, -1};
    private final ByteBuffer input = ByteBuffer.allocate(56);

    enum Verdict {
        FRESH,
        STALE
    }

    TurnNonces(int lifetimeSeconds, NonceSecret secret) {
        this.slotNanos = lifetimeSeconds * 1_000_000_000L / SLOTS_PER_LIFETIME;
        this.secret = secret;
        this.mac = Hmac.newMac("HmacSHA256");
        this.keyMac = Hmac.newMac("HmacSHA256");
        init(keyMac, secret.bytes());
    }

    /**
     * Creates a nonce of {@code length} characters that begins with {@code cookie}, the nonce cookie of RFC 8489
     * section 9.2. The cookie may be empty.
     */
    byte[] create(String cookie, int length, FiveTuple client, long nowNanos) {
        long slot = slot(nowNanos);
        int encoded = (length - cookie.length()) * 6 / 8;
        byte[] raw = new byte[encoded];
        raw[0] = (byte) slot;
        System.arraycopy(hash(cookie, slot, client), 0, raw, 1, encoded - 1);
        String text = cookie + Base64.getUrlEncoder().withoutPadding().encodeToString(raw);
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** Checks that {@code nonce} was issued by this relay for this client and has not expired. */
    Verdict verify(byte[] nonce, FiveTuple client, long nowNanos) {
        String cookie = cookieOf(nonce);
        if (nonce.length != (cookie.isEmpty() ? SHORT_LENGTH : FULL_LENGTH) && nonce.length != MIN_LENGTH) {
            return Verdict.STALE;
        }
        byte[] raw;
        try {
            raw = Base64.getUrlDecoder().decode(Arrays.copyOfRange(nonce, cookie.length(), nonce.length));
        } catch (IllegalArgumentException notBase64) {
            return Verdict.STALE;
        }
        long slot = slot(nowNanos);
        int age = (int) (slot - raw[0]) & 0xff;
        if (age > SLOTS_PER_LIFETIME || slot - age < 0) {
            return Verdict.STALE;
        }
        byte[] expected = Arrays.copyOf(hash(cookie, slot - age, client), raw.length - 1);
        byte[] found = Arrays.copyOfRange(raw, 1, raw.length);
        return MessageDigest.isEqual(expected, found) ? Verdict.FRESH : Verdict.STALE;
    }

    /**
     * Returns the nonce cookie (RFC 8489 section 9.2) with which {@code nonce} begins, or an empty string if it has
     * none.
     */
    static String cookieOf(byte[] nonce) {
        if (nonce.length < COOKIE.length()) {
            return "";
        }
        String front = new String(nonce, 0, COOKIE.length(), StandardCharsets.ISO_8859_1);
        return front.equals(COOKIE) || front.equals(COOKIE_WITH_ANONYMITY) ? front : "";
    }

    private long slot(long nowNanos) {
        return (nowNanos - secret.startNanos()) / slotNanos;
    }

    private byte[] hash(String cookie, long slot, FiveTuple client) {
        init(mac, keyOf(slot));
        input.clear();
        TransportAddress from = client.client();
        TransportAddress to = client.server();
        input.putLong(slot).putLong(from.high()).putLong(from.low()).putLong(to.high());
        input.putLong(to.low()).putShort((short) from.port()).putShort((short) to.port());
        input.put((byte) cookie.length()).put((byte) client.transport().name().charAt(1));
        mac.update(input.array(), 0, input.position());
        mac.update(cookie.getBytes(StandardCharsets.US_ASCII));
        return mac.doFinal();
    }

    /**
     * Returns the HMAC key for the nonces that were issued in the given time slot. The key is rotated every
     * {@link #SLOTS_PER_ERA} slots. The current and the previous key are cached, so that recent nonces can be verified
     * without deriving a key again.
     */
    private byte[] keyOf(long slot) {
        long era = slot / SLOTS_PER_ERA;
        int cacheIndex = (int) era & 1;
        if (eras[cacheIndex] != era) {
            keyMac.update(ByteBuffer.allocate(Long.BYTES).putLong(0, era));
            keys[cacheIndex] = keyMac.doFinal();
            eras[cacheIndex] = era;
        }
        return keys[cacheIndex];
    }

    private static void init(Mac mac, byte[] key) {
        try {
            mac.init(new SecretKeySpec(key, "HmacSHA256"));
        } catch (InvalidKeyException e) {
            throw new IllegalStateException("HMAC rejected the key", e);
        }
    }
}
