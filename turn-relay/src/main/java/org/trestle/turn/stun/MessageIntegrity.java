package org.trestle.turn.stun;

import io.netty.buffer.ByteBuf;
import java.security.InvalidKeyException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import org.trestle.base.crypto.Hmac;

/**
 * Computes and verifies MESSAGE-INTEGRITY and MESSAGE-INTEGRITY-SHA256 (RFC 8489 sections 14.5 and 14.6). It holds one
 * Mac of each kind and is not thread-safe. Comparisons take constant time.
 */
public final class MessageIntegrity {
    private static final int SHA1_BYTES = 20;
    private static final int SHA256_BYTES = 32;

    private final Mac sha1 = Hmac.newMac("HmacSHA1");
    private final Mac sha256 = Hmac.newMac("HmacSHA256");
    private byte[] scratch = new byte[1024];

    /** The result of verifying a message with a key. */
    public enum Check {
        /** The message has neither MESSAGE-INTEGRITY nor MESSAGE-INTEGRITY-SHA256. */
        ABSENT,
        /** The attribute has an invalid length. */
        MALFORMED,
        WRONG,
        RIGHT
    }

    /**
     * Verifies the strongest integrity attribute of {@code message}: SHA-256 if present, otherwise SHA-1. A truncated
     * SHA-256 value is malformed, because a STUN usage must explicitly allow truncation (RFC 8489 section 14.6) and
     * TURN does not.
     */
    public Check check(StunMessage message, byte[] key) {
        int at = message.find(AttributeType.MESSAGE_INTEGRITY_SHA256);
        if (at >= 0) {
            return message.length(at) == SHA256_BYTES
                    ? compare(message, at, SHA256_BYTES, sha256, key)
                    : Check.MALFORMED;
        }
        at = message.find(AttributeType.MESSAGE_INTEGRITY);
        if (at < 0) {
            return Check.ABSENT;
        }
        return message.length(at) == SHA1_BYTES ? compare(message, at, SHA1_BYTES, sha1, key) : Check.MALFORMED;
    }

    private Check compare(StunMessage message, int at, int length, Mac mac, byte[] key) {
        int covered = at - 4 - message.start();
        load(message.bytes(), message.start(), covered);
        int claimed = covered - TurnFraming.STUN_HEADER + 4 + length;
        scratch[2] = (byte) (claimed >> 8);
        scratch[3] = (byte) claimed;
        byte[] expected = run(mac, key, covered);
        byte[] found = new byte[length];
        message.bytes().getBytes(at, found);
        return MessageDigest.isEqual(expected, found) ? Check.RIGHT : Check.WRONG;
    }

    /** Returns the HMAC-SHA1 of a message whose length field already includes the integrity attribute. */
    byte[] sha1(byte[] key, ByteBuf bytes, int start, int length) {
        load(bytes, start, length);
        return run(sha1, key, length);
    }

    byte[] sha256(byte[] key, ByteBuf bytes, int start, int length) {
        load(bytes, start, length);
        return run(sha256, key, length);
    }

    private void load(ByteBuf bytes, int start, int length) {
        if (scratch.length < length) {
            scratch = new byte[TurnFraming.padded(length + 1024)];
        }
        bytes.getBytes(start, scratch, 0, length);
    }

    private byte[] run(Mac mac, byte[] key, int length) {
        try {
            mac.init(new HmacKey(key, mac.getAlgorithm()));
        } catch (InvalidKeyException e) {
            throw new IllegalStateException("HMAC rejected the key", e);
        }
        mac.update(scratch, 0, length);
        return mac.doFinal();
    }

    /**
     * An HMAC key that may be empty, which {@code SecretKeySpec} does not allow. Short-term credentials of classic STUN
     * can have an empty password.
     */
    private record HmacKey(byte[] bytes, String algorithm) implements SecretKey {
        private static final long serialVersionUID = 1;

        @Override
        public String getAlgorithm() {
            return algorithm;
        }

        @Override
        public String getFormat() {
            return "RAW";
        }

        @Override
        public byte[] getEncoded() {
            return bytes.clone();
        }

        @Override
        public String toString() {
            return "HmacKey";
        }
    }
}
