package org.trestle.net.buffer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import org.junit.jupiter.api.Test;

final class ReadSizeLimiterTest {
    private final ReadSizeLimiter limiter = new ReadSizeLimiter();
    private final RecvByteBufAllocator.ExtendedHandle handle =
            (RecvByteBufAllocator.ExtendedHandle) limiter.newHandle();

    /** Reads from a socket with a backlog, and returns the size of the last read. */
    private int read(int times) {
        int bytes = 0;
        for (int i = 0; i < times; i++) {
            ByteBuf buffer = handle.allocate(UnpooledByteBufAllocator.DEFAULT);
            bytes = buffer.capacity();
            buffer.release();
            handle.attemptedBytesRead(bytes);
            handle.lastBytesRead(bytes);
        }
        return bytes;
    }

    @Test
    void readsAreSmallForAWhileAfterAPause() {
        assertEquals(65_536, read(10));
        limiter.useSmallReads();
        assertEquals(2_048, read(10));
        assertEquals(65_536, read(20));
    }
}
