package org.trestle.turn.stun;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A zero-copy view of one STUN message in a buffer. Each event loop reuses one view for all messages, so that parsing
 * allocates nothing. The view is valid until the next {@link #read} or until the buffer changes.
 *
 * <p>Attributes after MESSAGE-INTEGRITY or MESSAGE-INTEGRITY-SHA256 are ignored, except for those named in RFC 8489
 * sections 14.5 and 14.6. If an attribute occurs more than once, the first occurrence applies (section 14).
 */
public final class StunMessage {
    /** The magic cookie of RFC 8489 section 5. */
    public static final int MAGIC_COOKIE = 0x2112a442;

    /**
     * The maximum number of attributes parsed, which is more than an Ethernet-sized packet can contain. Further
     * attributes are ignored.
     */
    public static final int MAX_ATTRIBUTES = 512;

    private static final ByteBuf NOTHING = io.netty.buffer.Unpooled.EMPTY_BUFFER;

    private final int[] types = new int[MAX_ATTRIBUTES];
    private final int[] offsets = new int[MAX_ATTRIBUTES];
    private ByteBuf bytes = NOTHING;
    private int count;
    private boolean tooManyAttributes;
    private int start;
    private int end;
    private int type;
    private @Nullable StunMethod method;
    private StunClass messageClass = StunClass.REQUEST;

    /** The type of a Binding request, the only classic STUN message that is supported. */
    private static final int BINDING_REQUEST = StunMethod.BINDING.type(StunClass.REQUEST);

    /** Whether the readable bytes begin like STUN: two zero bits, a length that is a multiple of 4, the cookie. */
    public static boolean looksLikeStun(ByteBuf bytes) {
        int at = bytes.readerIndex();
        return bytes.readableBytes() >= TurnFraming.STUN_HEADER
                && bytes.getByte(at) >> 6 == 0
                && (bytes.getByte(at + 3) & 3) == 0
                && bytes.getInt(at + 4) == MAGIC_COOKIE;
    }

    /**
     * Parses the readable bytes of {@code message}, which must be exactly one message.
     *
     * @return whether the header, the length and all attribute lengths are valid (RFC 8489 section 6.3)
     */
    public boolean read(ByteBuf message) {
        return looksLikeStun(message) && readWhole(message);
    }

    /**
     * Parses a classic Binding request (RFC 3489), which has part of a longer transaction ID in place of the magic
     * cookie (RFC 8489 section 11).
     *
     * @return whether the readable bytes are such a request
     */
    public boolean readClassicBinding(ByteBuf message) {
        int at = message.readerIndex();
        return message.readableBytes() >= TurnFraming.STUN_HEADER
                && message.getUnsignedShort(at) == BINDING_REQUEST
                && message.getInt(at + 4) != MAGIC_COOKIE
                && (message.getByte(at + 3) & 3) == 0
                && readWhole(message);
    }

    private boolean readWhole(ByteBuf message) {
        bytes = message;
        count = 0;
        tooManyAttributes = false;
        start = message.readerIndex();
        end = start + TurnFraming.STUN_HEADER + message.getUnsignedShort(start + 2);
        if (end != message.writerIndex()) {
            return false;
        }
        type = message.getUnsignedShort(start);
        method = StunMethod.ofType(type);
        messageClass = StunClass.ofType(type);
        return readAttributes();
    }

    private boolean readAttributes() {
        boolean afterIntegrity = false;
        boolean afterSha256 = false;
        int at = start + TurnFraming.STUN_HEADER;
        while (at < end) {
            int attribute = bytes.getUnsignedShort(at);
            int length = bytes.getUnsignedShort(at + 2);
            if (at + 4 + length > end) {
                return false;
            }
            boolean counts = !afterIntegrity
                    || attribute == AttributeType.FINGERPRINT
                    || (attribute == AttributeType.MESSAGE_INTEGRITY_SHA256 && !afterSha256);
            if (counts && count == MAX_ATTRIBUTES) {
                tooManyAttributes = true;
            } else if (counts) {
                types[count] = attribute;
                offsets[count++] = at + 4;
            }
            afterSha256 |= attribute == AttributeType.MESSAGE_INTEGRITY_SHA256;
            afterIntegrity |= afterSha256 || attribute == AttributeType.MESSAGE_INTEGRITY;
            at += 4 + TurnFraming.padded(length);
            if (attribute == AttributeType.FINGERPRINT && at != end) {
                return false;
            }
        }
        return at == end;
    }

    /** Drops the reference to the buffer, which the caller may then release. */
    public void clear() {
        bytes = NOTHING;
        count = 0;
    }

    public int type() {
        return type;
    }

    /** The method, or null for one that this relay does not know. */
    public @Nullable StunMethod method() {
        return method;
    }

    public StunClass messageClass() {
        return messageClass;
    }

    public ByteBuf bytes() {
        return bytes;
    }

    /** Returns the offset of the message in {@link #bytes()}. */
    public int start() {
        return start;
    }

    /** Returns the length of the message in bytes, including the header. */
    public int length() {
        return end - start;
    }

    /** Returns the magic cookie, or the bytes that a classic client sent in its place. */
    public int cookie() {
        return bytes.getInt(start + 4);
    }

    /** The first 32 bits of the transaction id. */
    public int transactionHigh() {
        return bytes.getInt(start + 8);
    }

    /** The last 64 bits of the transaction id. */
    public long transactionLow() {
        return bytes.getLong(start + 12);
    }

    /** Returns the offset in {@link #bytes()} of the value of the first attribute of type {@code attributeType}, or -1. */
    public int find(int attributeType) {
        for (int i = 0; i < count; i++) {
            if (types[i] == attributeType) {
                return offsets[i];
            }
        }
        return -1;
    }

    public boolean has(int attributeType) {
        return find(attributeType) >= 0;
    }

    /** The length of the value that begins at {@code offset}, padding not counted. */
    public int length(int offset) {
        return bytes.getUnsignedShort(offset - 2);
    }

    /**
     * Returns whether the message has more than {@link #MAX_ATTRIBUTES} attributes, in which case an integrity
     * attribute may have been missed.
     */
    public boolean hasTooManyAttributes() {
        return tooManyAttributes;
    }

    /** Returns the number of attributes, excluding ignored ones. */
    public int attributes() {
        return count;
    }

    /** Returns the type of the attribute at {@code index}. */
    public int attribute(int index) {
        return types[index];
    }

    /** Returns the offset in {@link #bytes()} of the value of the attribute at {@code index}. */
    public int offset(int index) {
        return offsets[index];
    }

    /**
     * Returns an unsigned number from the start of an attribute's value, or -1 if the attribute is absent or has an
     * unexpected length.
     *
     * @param size the size of the number in bytes: 1, 2 or 4
     * @param length the expected length of the attribute's value in bytes
     */
    public long number(int attributeType, int size, int length) {
        int at = find(attributeType);
        if (at < 0 || length(at) != length) {
            return -1;
        }
        return switch (size) {
            case 1 -> bytes.getUnsignedByte(at);
            case 2 -> bytes.getUnsignedShort(at);
            default -> bytes.getUnsignedInt(at);
        };
    }

    /** A copy of the value of {@code attributeType}, or null. */
    public byte @Nullable [] value(int attributeType) {
        int at = find(attributeType);
        if (at < 0) {
            return null;
        }
        byte[] value = new byte[length(at)];
        bytes.getBytes(at, value);
        return value;
    }

    /** The value of {@code attributeType} as UTF-8 text, or null. */
    public @Nullable String text(int attributeType) {
        int at = find(attributeType);
        return at < 0 ? null : bytes.toString(at, length(at), StandardCharsets.UTF_8);
    }
}
