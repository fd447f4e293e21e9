package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes a link's frames. Frames from one event loop iteration are copied into one buffer and flushed once, so that
 * they share TLS records and system calls. Confined to the link's event loop.
 */
final class FrameWriter {
    /** Bodies up to this size are copied; larger ones are written as separate buffers. */
    private static final int MAX_COPIED_BYTES = 8 << 10;

    private static final int MAX_BATCH_BYTES = 32 << 10;
    private static final int MIN_BATCH_BYTES = 1 << 10;

    private final Channel channel;
    private final int limit;
    private final TransportMeters meters;
    private @Nullable ByteBuf batch;
    private boolean scheduled;
    private boolean flushesAtOnce;

    /** Initial size of the next buffer, estimated from the last one, because growing a buffer copies it. */
    private int expected = MIN_BATCH_BYTES;

    FrameWriter(Channel channel, int limit, TransportMeters meters) {
        this.channel = channel;
        this.limit = limit;
        this.meters = meters;
    }

    /** Sends each further frame immediately, because the loop's next task may wait for the disk. */
    void flushAtOnce() {
        flushesAtOnce = true;
    }

    /** Queues a frame and takes ownership of {@code body}. Returns false and releases the body if the queue is full. */
    boolean add(FrameKind kind, String subject, long id, ByteBuf body) {
        int length = body.readableBytes();
        int frameBytes = FrameWireFormat.overhead(subject) + length;
        long queued = queued();
        if (queued < 0 || queued + frameBytes > limit) {
            body.release();
            return false;
        }
        ByteBuf into = room(frameBytes);
        FrameWireFormat.head(into, kind, subject, id, length);
        if (length <= MAX_COPIED_BYTES) {
            into.writeBytes(body);
            body.release();
        } else {
            writeBatch();
            channel.write(body);
        }
        meters.sent(frameBytes);
        schedule();
        return true;
    }

    boolean add(FrameKind kind, String subject, long id, byte[] body) {
        return add(kind, subject, id, Unpooled.wrappedBuffer(body));
    }

    private ByteBuf room(int bytes) {
        if (batch != null && batch.readableBytes() + bytes > MAX_BATCH_BYTES) {
            writeBatch();
        }
        ByteBuf current = batch;
        if (current == null) {
            current = PeerTls.buffer(channel.alloc(), expected);
            batch = current;
        }
        return current;
    }

    private void writeBatch() {
        ByteBuf full = batch;
        if (full != null) {
            batch = null;
            expected = Math.min(MAX_BATCH_BYTES, full.readableBytes() + MIN_BATCH_BYTES);
            channel.write(full);
        }
    }

    private void schedule() {
        if (flushesAtOnce) {
            scheduled = true;
            flush();
        } else if (!scheduled) {
            scheduled = true;
            channel.eventLoop().execute(this::flush);
        }
    }

    /** Flushes the queued frames. This happens automatically at the end of the event loop iteration. */
    void flush() {
        if (!scheduled) {
            return; // Nothing is queued. Skip the flush, which would still invoke the TLS engine.
        }
        scheduled = false;
        writeBatch();
        channel.flush();
    }

    /** Returns the number of queued bytes, or -1 if the channel is closed. */
    private long queued() {
        ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
        return buffer == null ? -1 : buffer.totalPendingWriteBytes() + (batch == null ? 0 : batch.readableBytes());
    }

    /** Discards unwritten frames after the channel has closed. */
    void close() {
        ByteBuf rest = batch;
        if (rest != null) {
            batch = null;
            rest.release();
        }
    }
}
