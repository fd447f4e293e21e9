package org.trestle.cluster.bus;

import io.netty.buffer.ByteBuf;

/**
 * The header of each bus frame: the epochs of sender and receiver, the sender's event loop, and the frame's sequence
 * number. All numbers are big-endian.
 *
 * @param lane the number of the event loop, 15 bits; an acknowledgement may also set {@link #PASSED}
 * @param number the sequence number, starting at 1, 47 bits
 * @param urgent requests an immediate acknowledgement; in an acknowledgement, it means that later frames were discarded
 *     because of a gap
 */
record FrameHeader(long sender, long receiver, int lane, long number, boolean urgent) {
    static final int LENGTH = 3 * Long.BYTES;

    /**
     * The bit in the {@code lane} field that marks a second acknowledgement. The receiver sends the first
     * acknowledgement when frames arrive. It sends the second when other nodes have acknowledged the frames that it
     * sent as a result. Older releases take a {@code lane} with this bit for an unknown event loop and ignore it.
     */
    static final int PASSED = 1 << 15;

    private static final int NUMBER_BITS = 47;
    private static final long NUMBERS = (1L << NUMBER_BITS) - 1;

    void write(ByteBuf out) {
        out.writeLong(sender)
                .writeLong(receiver)
                .writeLong((long) lane << (NUMBER_BITS + 1) | (urgent ? 1L << NUMBER_BITS : 0) | number);
    }

    static FrameHeader read(ByteBuf in) {
        long sender = in.readLong();
        long receiver = in.readLong();
        long rest = in.readLong();
        return new FrameHeader(
                sender, receiver, (int) (rest >>> (NUMBER_BITS + 1)), rest & NUMBERS, (rest >>> NUMBER_BITS & 1) != 0);
    }
}
