package org.trestle.auth.cert;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Parses the DER encoding of an {@code otherName} (RFC 5280 section 4.2.1.6), which is a sequence of an object
 * identifier and a tagged value. Here these are {@code id-on-xmppAddr} and a UTF8String.
 */
final class XmppAddr {
    private static final int SEQUENCE = 0x30;
    private static final int OBJECT_IDENTIFIER = 0x06;
    private static final int VALUE = 0xA0;
    private static final int UTF8_STRING = 0x0C;

    /** The encoded object identifier of {@code id-on-xmppAddr}, 1.3.6.1.5.5.7.8.5. */
    private static final byte[] ID = {0x2B, 0x06, 0x01, 0x05, 0x05, 0x07, 0x08, 0x05};

    private XmppAddr() {}

    /** Returns the address, or null if the name is of another type or malformed. */
    static @Nullable String read(byte[] otherName) {
        ByteBuffer encoded = ByteBuffer.wrap(otherName);
        // Depending on the JDK version, the otherName starts with the SEQUENCE tag or with the GeneralName tag [0].
        // Accept both.
        ByteBuffer sequence = content(encoded, SEQUENCE);
        if (sequence == null) {
            encoded.rewind();
            sequence = content(encoded, VALUE);
        }
        ByteBuffer id = sequence == null ? null : content(sequence, OBJECT_IDENTIFIER);
        if (id == null || sequence == null || !Arrays.equals(octets(id), ID)) {
            return null;
        }
        ByteBuffer value = content(sequence, VALUE);
        // The value is normally wrapped in one context tag. Some JDK versions omit that tag and others add it twice, so
        // accept all three forms.
        ByteBuffer inner = value == null ? sequence : value;
        ByteBuffer unwrapped =
                inner.hasRemaining() && (inner.get(inner.position()) & 0xff) == VALUE ? content(inner, VALUE) : inner;
        ByteBuffer text = unwrapped == null ? null : content(unwrapped, UTF8_STRING);
        return text == null ? null : utf8(text);
    }

    /** Returns the content of the next element if it has this tag. Otherwise returns null without consuming it. */
    private static @Nullable ByteBuffer content(ByteBuffer in, int tag) {
        if (in.remaining() < 2 || (in.get(in.position()) & 0xff) != tag) {
            return null;
        }
        in.get();
        int length = in.get() & 0xff;
        if (length >= 0x80) {
            int octets = length & 0x7f;
            if (octets == 0 || octets > 2 || in.remaining() < octets) {
                return null;
            }
            length = 0;
            for (int i = 0; i < octets; i++) {
                length = length << 8 | (in.get() & 0xff);
            }
        }
        if (length > in.remaining()) {
            return null;
        }
        ByteBuffer content = in.slice(in.position(), length);
        in.position(in.position() + length);
        return content;
    }

    private static byte[] octets(ByteBuffer in) {
        byte[] read = new byte[in.remaining()];
        in.get(read);
        return read;
    }

    private static @Nullable String utf8(ByteBuffer in) {
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(in).toString();
        } catch (CharacterCodingException notUtf8) {
            return null;
        }
    }
}
