package org.trestle.cluster.bus;

import io.netty.buffer.ByteBuf;

/**
 * The header of each frame on the node bus. It contains the epochs of the sending and the receiving node, the number of
 * the sender's event loop, and the frame's sequence number. All numbers are big-endian.
 *
 * @param lane the number of the sender's event loop, 15 bits; an acknowledgement may also set the bit {@link #PASSED}
 * @param number the sequence number, starting at 1, 47 bits
 * @param urgent in a data frame, requests an immediate acknowledgement; in an acknowledgement, reports that the
 *     receiver discarded later frames because one frame was missing
 */
record FrameHeader(long sender, long receiver, int lane, long number, boolean urgent) {
    static final int LENGTH = 3 * Long.BYTES;

    /**
     * The number of an empty, urgent frame that only asks for an acknowledgement. Frames are numbered from 1, so every
     * release treats it as a duplicate, which it acknowledges and discards.
     */
    static final long ACK_REQUEST = 0;

    /**
     * A flag in the {@code lane} field that marks an acknowledgement as "processed" instead of "received". A frame is
     * acknowledged twice. The first acknowledgement says that it has arrived. The second has this flag, and says that
     * the frames which the receiver sent as a result have been acknowledged too.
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
