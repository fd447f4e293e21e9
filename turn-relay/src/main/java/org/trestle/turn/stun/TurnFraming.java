package org.trestle.turn.stun;

import io.netty.buffer.ByteBuf;

/**
 * Distinguishes STUN from ChannelData and determines the length of a frame on a stream (RFC 8656 sections 12.4 and
 * 12.5; RFC 7983 for the first byte).
 */
public final class TurnFraming {
    /** The number of bytes needed to determine the length of a frame. */
    public static final int PREFIX = 4;

    public static final int STUN_HEADER = 20;
    public static final int CHANNEL_HEADER = 4;
    public static final int FIRST_CHANNEL = 0x4000;

    /**
     * The last channel of RFC 5766, whose clients are still in use. RFC 8656 ends at 0x4FFF, so that a client can receive other
     * protocols on the same socket. For the relay, the whole range is unambiguous: STUN and DTLS begin with a lower byte, and a shared
     * TCP port identifies a connection by its first message, which is STUN.
     */
    public static final int LAST_CHANNEL = 0x7fff;

    /**
     * The result of {@link #frameLength} for bytes that are neither STUN nor ChannelData. The caller should close the
     * connection.
     */
    public static final int NOT_TURN = -1;

    /**
     * Returns the length in bytes, including padding, of the frame whose first {@link #PREFIX} bytes are at
     * {@code index}. The result is at most 65,555, or {@link #NOT_TURN}.
     */
    public static int frameLength(ByteBuf bytes, int index) {
        int first = bytes.getUnsignedShort(index);
        int length = bytes.getUnsignedShort(index + 2);
        if (first < 0x4000) {
            return (length & 3) == 0 ? STUN_HEADER + length : NOT_TURN;
        }
        return first <= LAST_CHANNEL ? CHANNEL_HEADER + padded(length) : NOT_TURN;
    }

    /** Whether a first byte begins ChannelData (0x40 to 0x7F). */
    public static boolean isChannelData(int firstByte) {
        return (firstByte & 0xc0) == 0x40;
    }

    /** {@code length} rounded up to a multiple of four. */
    public static int padded(int length) {
        return (length + 3) & ~3;
    }

    private TurnFraming() {}
}
