package org.trestle.net.buffer;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelConfig;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sizes the reads of one connection. Netty enlarges them while the socket has a backlog, so each paused sender would hold
 * 64 KiB of input, and many of them would exhaust the budget. Confined to the connection's event loop.
 */
@SuppressWarnings("deprecation") // Netty's own signatures use the deprecated Handle.
final class ReadSizeLimiter extends AdaptiveRecvByteBufAllocator {
    private static final int SMALL_READ_BYTES = ConnectionResourceBudgets.FREE_INPUT_BYTES / 2;

    /** Reads return to their usual size after this many without a pause. They cover two TLS records. */
    private static final int SMALL_READS = 16;

    private int smallReadsLeft;
    private @Nullable HangUpBackpressure hangUp;

    /** Takes effect only if the channel has not read yet. */
    void install(ChannelConfig config) {
        RecvByteBufAllocator usual = config.getRecvByteBufAllocator();
        if (usual instanceof AdaptiveRecvByteBufAllocator adaptive) {
            maxMessagesPerRead(adaptive.maxMessagesPerRead());
            config.setRecvByteBufAllocator(this);
        }
    }

    void obey(HangUpBackpressure backpressure) {
        hangUp = backpressure;
    }

    boolean isPausedAfterHangUp() {
        return hangUp != null && hangUp.isApplied();
    }

    void useSmallReads() {
        smallReadsLeft = SMALL_READS;
    }

    @Override
    public Handle newHandle() {
        return new LimitedHandle(super.newHandle());
    }

    private final class LimitedHandle extends DelegatingHandle implements ExtendedHandle {
        private boolean isSkipping;

        LimitedHandle(Handle adaptive) {
            super(adaptive);
        }

        @Override
        public ByteBuf allocate(ByteBufAllocator allocator) {
            isSkipping = hangUp != null && hangUp.skipsRead();
            if (isSkipping) {
                return allocator.ioBuffer(1).writerIndex(1);
            }
            if (smallReadsLeft == 0) {
                return super.allocate(allocator);
            }
            smallReadsLeft--;
            return allocator.ioBuffer(SMALL_READ_BYTES);
        }

        /** Netty would take the result of a read into a full buffer for the end of the input. */
        @Override
        public void lastBytesRead(int bytes) {
            super.lastBytesRead(isSkipping ? 0 : bytes);
        }

        @Override
        public boolean continueReading(UncheckedBooleanSupplier mayHaveMore) {
            return ((ExtendedHandle) delegate()).continueReading(mayHaveMore);
        }
    }
}
