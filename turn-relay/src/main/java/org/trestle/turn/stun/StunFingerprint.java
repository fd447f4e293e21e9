package org.trestle.turn.stun;

import io.netty.buffer.ByteBuf;
import java.util.zip.CRC32;

/** The FINGERPRINT attribute: the CRC-32 of the preceding bytes, XORed with "STUN" (RFC 8489 section 14.7). */
public final class StunFingerprint {
    private static final int STUN = 0x5354554e;

    static int of(ByteBuf bytes, int start, int length) {
        CRC32 crc = new CRC32();
        crc.update(bytes.nioBuffer(start, length));
        return (int) crc.getValue() ^ STUN;
    }

    /** Returns whether {@code message} has a correct fingerprint or none. */
    public static boolean isValidOrAbsent(StunMessage message) {
        int at = message.find(AttributeType.FINGERPRINT);
        if (at < 0) {
            return true;
        }
        int before = at - 4 - message.start();
        return message.length(at) == 4 && message.bytes().getInt(at) == of(message.bytes(), message.start(), before);
    }

    private StunFingerprint() {}
}
