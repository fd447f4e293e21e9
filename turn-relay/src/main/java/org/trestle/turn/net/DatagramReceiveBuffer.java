package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.unix.Buffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The memory in which one event loop keeps received datagrams until it has forwarded them. Each slot holds a datagram
 * of any size and has headroom for the header that forwarding adds. The memory is allocated once, and pages that no
 * large datagram has touched use no physical memory.
 */
final class DatagramReceiveBuffer {

    /** The number of datagrams that can be held between two flushes. */
    static final int SLOTS = 128;

    /**
     * The number of bytes kept free in front of each received datagram, so that the header of a TURN Data indication
     * can be added without copying.
     */
    static final int HEADROOM = 64;

    /** The maximum size of a datagram, a run of coalesced datagrams, or a stream frame. */
    static final int SLOT_BYTES = 65_792;

    // The distance between the starts of two slots. It is deliberately not a power of two, which would map the starts
    // of all slots to the same few CPU cache lines.
    private static final int STRIDE = HEADROOM + SLOT_BYTES + 5 * 64;

    private final ByteBuf bytes;
    private final long address;
    private int used;
    private int streamAt;
    private int streamEnd;

    DatagramReceiveBuffer() {
        // A zeroed buffer would cost 17 MB on a node with two event loops.
        ByteBuffer memory =
                CLibrary.allocateUntouched((long) SLOTS * STRIDE).asByteBuffer().order(ByteOrder.nativeOrder());
        address = Buffer.memoryAddress(memory);
        bytes = Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(memory));
        bytes.setIndex(0, bytes.capacity());
    }

    /** Returns the buffer that contains all slots. The datagram path passes around offsets into it. */
    ByteBuf bytes() {
        return bytes;
    }

    long address(int index) {
        return address + index;
    }

    static int slot(int number) {
        return number * STRIDE + HEADROOM;
    }

    /** Returns the index of the first free slot. */
    int used() {
        return used;
    }

    int free() {
        return SLOTS - used;
    }

    void markUsed(int slots) {
        used += slots;
    }

    /**
     * Returns whether {@code size} more bytes of TCP or TLS input fit into the slot that currently receives such input.
     */
    boolean fits(int size) {
        return streamEnd - streamAt >= size;
    }

    /**
     * Allocates {@code size} bytes for TCP or TLS input and returns their offset. If they do not fit into the current
     * slot of this buffer, the next slot is used. The caller must ensure that a free slot exists in that case.
     */
    int allocate(int size) {
        if (!fits(size)) {
            streamAt = slot(used++);
            streamEnd = streamAt + SLOT_BYTES;
        }
        int at = streamAt;
        streamAt += size;
        return at;
    }

    void clear() {
        used = 0;
        streamAt = 0;
        streamEnd = 0;
    }
}
