package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Measures the buffer in which a netty decoder keeps an incomplete frame. Confined to the connection's event loop. */
public final class DecoderBuffer implements ByteToMessageDecoder.Cumulator {
    private final ByteToMessageDecoder decoder;
    private final BooleanSupplier reading;

    /**
     * The buffer in which the decoder is collecting input during the current socket read, or null. This class holds a
     * reference to it until the read ends, so that netty does not recycle the buffer before its size has been measured.
     */
    private @Nullable ByteBuf latest;

    private int bytes;

    /**
     * Creates a tracker for the input buffer of {@code decoder}.
     *
     * @param reading returns whether a socket read is in progress on the channel. After each such read, the caller must
     *     call {@link #bytes}.
     */
    public DecoderBuffer(ByteToMessageDecoder decoder, BooleanSupplier reading) {
        this.decoder = decoder;
        this.reading = reading;
    }

    /**
     * Appends the input to the decoder's buffer by copying. A composite buffer would avoid the copy, but with many tiny
     * segments it would use far more memory than its capacity shows.
     */
    @Override
    public ByteBuf cumulate(ByteBufAllocator allocator, ByteBuf cumulation, ByteBuf in) {
        settle();
        ByteBuf merged = merge(allocator, cumulation, in);
        bytes = merged.capacity();
        if (reading.getAsBoolean()) {
            latest = merged.retain();
        }
        return merged;
    }

    /**
     * Appends {@code in} to {@code cumulation}. Unlike netty's {@code MERGE_CUMULATOR}, this method discards the
     * already decoded bytes whenever the buffer has to grow.
     */
    private static ByteBuf merge(ByteBufAllocator allocator, ByteBuf cumulation, ByteBuf in) {
        if (!cumulation.isReadable() || in.readableBytes() <= cumulation.writableBytes()) {
            return ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, cumulation, in);
        }
        try {
            int length = cumulation.readableBytes() + in.readableBytes();
            ByteBuf merged = allocator.buffer(length + cumulation.readableBytes() / 2);
            merged.writeBytes(cumulation).writeBytes(in);
            cumulation.release();
            return merged;
        } finally {
            in.release();
        }
    }

    private void settle() {
        ByteBuf buffer = latest;
        latest = null;
        if (buffer != null) {
            bytes = buffer.isReadable() ? buffer.capacity() : 0;
            buffer.release();
        }
    }

    /** Returns the size of the buffer, or 0 once the decoder has been removed from the pipeline. */
    public int bytes(ChannelPipeline pipeline) {
        settle();
        if (bytes > 0 && pipeline.context(decoder) == null) {
            bytes = 0;
        }
        return bytes;
    }

    public boolean isRemoved(ChannelPipeline pipeline) {
        return latest == null && pipeline.context(decoder) == null;
    }
}
