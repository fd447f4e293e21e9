package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * The outgoing datagrams of one event loop until its next flush. Each entry has a memory location and a destination,
 * and the entries of one socket form a linked list. Parallel arrays avoid allocating an object per datagram.
 */
final class DatagramSendQueue {

    /** The maximum number of datagrams. A full queue is flushed. */
    static final int CAPACITY = 2048;

    static final int NONE = -1;

    final long[] address = new long[CAPACITY];
    final int[] length = new int[CAPACITY];
    private final @Nullable ByteBuf[] owner = new ByteBuf[CAPACITY];
    final long[] high = new long[CAPACITY];
    final long[] low = new long[CAPACITY];
    final int[] port = new int[CAPACITY];
    final int[] next = new int[CAPACITY];
    private int count;

    boolean isFull() {
        return count == CAPACITY;
    }

    boolean isEmpty() {
        return count == 0;
    }

    /** Removes all entries and releases their buffers. */
    void clear() {
        for (int i = 0; i < count; i++) {
            ByteBuf buffer = owner[i];
            if (buffer != null) {
                owner[i] = null;
                buffer.release();
            }
        }
        count = 0;
    }

    /**
     * Queues the datagram at memory address {@code at}, and returns its index in the queue.
     *
     * @param buffer the buffer that owns the memory and is released after sending; null if the memory stays valid until
     *     the next flush without being retained
     */
    int add(long at, int bytes, @Nullable ByteBuf buffer, long toHigh, long toLow, int toPort) {
        int entry = count++;
        address[entry] = at;
        length[entry] = bytes;
        owner[entry] = buffer;
        high[entry] = toHigh;
        low[entry] = toLow;
        port[entry] = toPort;
        next[entry] = NONE;
        return entry;
    }

    /** Returns whether two datagrams have the same destination. */
    boolean sameDestination(int one, int other) {
        return port[one] == port[other] && low[one] == low[other] && high[one] == high[other];
    }

    /**
     * Writes the destination IP address of a queued datagram to {@code into}, and returns its length. The length is
     * always 16 bytes, with IPv4 addresses in IPv4-mapped form. Netty's native code reads an IPv4 address from the last
     * four bytes, so a four-byte address at the front would be read as 0.0.0.0.
     */
    int destination(int entry, byte[] into) {
        long highHalf = high[entry];
        long lowHalf = low[entry];
        for (int i = 0; i < 8; i++) {
            into[i] = (byte) (highHalf >>> (56 - 8 * i));
            into[8 + i] = (byte) (lowHalf >>> (56 - 8 * i));
        }
        return 16;
    }
}
