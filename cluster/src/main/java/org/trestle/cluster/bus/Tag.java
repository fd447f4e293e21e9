package org.trestle.cluster.bus;

import io.netty.buffer.ByteBuf;

/**
 * What each frame of the bus begins with: the epoch of the node that sends, the epoch of the node that is to receive,
 * and which of the sender's event loops says it as which of its frames. All numbers are big-endian.
 *
 * @param lane the number of the event loop, 15 bits; in acknowledgements with {@link #PASSED}, or without
 * @param number from 1 on, 47 bits
 * @param urgent the frame is to be acknowledged at once; in acknowledgements: later frames came and were not taken
 */
record Tag(long sender, long receiver, int lane, long number, boolean urgent) {
    static final int LENGTH = 3 * Long.BYTES;

    /** What the receiver has sent because of these frames has arrived, too. Releases that do not know it find no such lane. */
    static final int PASSED = 1 << 15;

    private static final int NUMBER_BITS = 47;
    private static final long NUMBERS = (1L << NUMBER_BITS) - 1;

    void write(ByteBuf out) {
        out.writeLong(sender)
                .writeLong(receiver)
                .writeLong((long) lane << (NUMBER_BITS + 1) | (urgent ? 1L << NUMBER_BITS : 0) | number);
    }

    static Tag read(ByteBuf in) {
        long sender = in.readLong();
        long receiver = in.readLong();
        long rest = in.readLong();
        return new Tag(
                sender, receiver, (int) (rest >>> (NUMBER_BITS + 1)), rest & NUMBERS, (rest >>> NUMBER_BITS & 1) != 0);
    }
}
