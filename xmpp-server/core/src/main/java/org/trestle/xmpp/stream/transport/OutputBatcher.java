package org.trestle.xmpp.stream.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.stream.BufferUsageListener;
import org.trestle.xmpp.stream.StanzaWrittenListener;

/**
 * Batches the output of one connection. The output of one event loop iteration goes into one buffer and is flushed
 * once, so that many small stanzas need only one system call and one TLS record.
 */
public final class OutputBatcher {
    /**
     * The size at which a batch is written to the channel without waiting for the end of the event loop iteration. Its
     * bytes then count as the channel's pending output.
     */
    private static final int MAX_BATCH_BYTES = 16 * 1024;

    /**
     * The minimum buffer size, which fits a short stanza. Busy connections start with a larger buffer that need not
     * grow.
     */
    private static final int MIN_BUFFER_BYTES = 1024;

    /**
     * Pending output of this size is flushed without waiting for the end of the event loop iteration. Otherwise a
     * broadcast would hold its output for all recipients in memory at the same time.
     */
    private static final int LARGE_BYTES = 64 * 1024;

    private final Supplier<ChannelHandlerContext> connection;
    private final boolean framed;
    private @Nullable ByteBuf batch;
    private int expected = MIN_BUFFER_BYTES;
    private boolean flushPlanned;
    private @Nullable StanzaWrittenListener watch;
    private @Nullable BufferUsageListener buffers;

    /**
     * Whether output was still pending after the last flush because the socket did not accept all of it. Small writes
     * are then combined, because each would otherwise occupy a buffer of its own.
     */
    private boolean blocked;

    /** The number of stanzas written so far. */
    private int stanzas;

    /**
     * Creates a batcher.
     *
     * @param connection supplies the channel's context; it is not called until there is output
     * @param framed whether each element is a separate WebSocket message that declares its namespace
     */
    public OutputBatcher(Supplier<ChannelHandlerContext> connection, boolean framed) {
        this.connection = connection;
        this.framed = framed;
    }

    private ChannelHandlerContext context() {
        return connection.get();
    }

    public void watch(StanzaWrittenListener other) {
        watch = other;
    }

    /** Reports the size of the pending output to {@code other} from now on. It replaces any previous listener. */
    public void watchBuffers(BufferUsageListener other) {
        if (buffers != null) {
            buffers.directOutput(0);
        }
        buffers = other;
        report();
    }

    /** Sends serialized XML. */
    public void xml(String xml) {
        ByteBuf buffer = buffer();
        if (framed) {
            int from = WebSocketTextFrameWriter.begin(buffer);
            ByteBufUtil.writeUtf8(buffer, xml);
            WebSocketTextFrameWriter.end(buffer, from);
        } else {
            ByteBufUtil.writeUtf8(buffer, xml);
        }
        writeIfFull(buffer);
        planFlush();
    }

    public void stanza(Stanza stanza) {
        ByteBuf buffer = buffer();
        stanzas++;
        if (framed) {
            int from = WebSocketTextFrameWriter.begin(buffer);
            stanza.encodeStandalone(buffer);
            WebSocketTextFrameWriter.end(buffer, from);
        } else {
            stanza.encode(buffer);
        }
        writeIfFull(buffer);
        planFlush();
    }

    private void writeIfFull(ByteBuf buffer) {
        int bytes = buffer.readableBytes();
        if (bytes < MAX_BATCH_BYTES) {
            return;
        }
        batch = null;
        expect(buffer);
        if (blocked || bytes >= LARGE_BYTES) {
            buffer.capacity(buffer.writerIndex()); // Free the spare capacity, which the memory limits do not count.
        }
        context().write(buffer, promise());
        // Flush a large amount of pending output early. Skip this if there is a write listener: it would be told that a
        // stanza was written before the code that is sending the stanza has recorded it.
        if (buffers != null && watch == null && !blocked && pending() >= LARGE_BYTES) {
            context().flush();
        }
        report();
    }

    /** Returns the pending bytes above the low water mark, or 0 while the channel is writable. */
    public long waiting() {
        return context().channel().isWritable() ? 0 : context().channel().bytesBeforeWritable();
    }

    /** Sends the current batch immediately. */
    public ChannelFuture flush() {

        ByteBuf out = batch;
        batch = null;
        return context()
                .writeAndFlush(
                        out == null ? context().alloc().buffer(0) : out,
                        watched(context().newPromise()));
    }

    /**
     * Flushes the batched output. While the socket is not accepting output, a partly filled batch is held back and is
     * sent when the socket has drained.
     */
    public void flushBatch() {
        flushPlanned = false;
        if (!blocked) {
            writeBatch();
        }
        context().flush();
        if (buffers != null && !blocked && pending() > 0) {
            blocked = true;
            context().writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> drained(written.isSuccess()));
        }
        report();
    }

    /**
     * Writes the current batch to the channel without flushing, so that it precedes anything that the caller then
     * writes to the channel directly.
     */
    public void writeBatch() {
        ByteBuf out = batch;
        batch = null;
        if (out != null) {
            expect(out);
            context().write(out, promise());
        }
    }

    private void drained(boolean success) {
        blocked = false;
        if (success) {
            planFlush();
        }
    }

    /**
     * Returns the number of bytes that were written to the channel, including its TLS handler, but have not reached the
     * socket yet.
     */
    private long pending() {
        ChannelOutboundBuffer outbound = context().channel().unsafe().outboundBuffer();
        return outbound == null ? 0 : outbound.totalPendingWriteBytes();
    }

    private void report() {
        BufferUsageListener listener = buffers;
        if (listener != null) {
            listener.directOutput(pending() + (blocked && batch != null ? batch.capacity() : 0));
        }
    }

    /** Closes the connection and frees its output at once. A close through the TLS handler would first wait for the peer to read. */
    public void discard() {
        ChannelHandlerContext first = context().pipeline().firstContext();
        if (first != null) {
            first.close();
        }
        stopReporting();
    }

    private void stopReporting() {
        BufferUsageListener listener = buffers;
        buffers = null;
        if (listener != null) {
            listener.directOutput(0);
        }
    }

    /**
     * Returns the promise for a write. Without a write listener this is the void promise, which saves an allocation per
     * write.
     */
    private ChannelPromise promise() {
        return watch == null ? context().voidPromise() : watched(context().newPromise());
    }

    private ChannelPromise watched(ChannelPromise promise) {
        StanzaWrittenListener listener = watch;
        if (listener != null) {
            int count = stanzas;
            promise.addListener(done -> {
                if (done.isSuccess()) {
                    listener.written(count);
                }
            });
        }
        return promise;
    }

    /** Discards the current batch, because the connection has closed. */
    public void release() {
        stopReporting();
        ByteBuf out = batch;
        batch = null;
        if (out != null) {
            out.release();
        }
        StanzaWrittenListener listener = watch;
        if (listener != null) {
            listener.connectionClosed();
        }
    }

    /**
     * Sets the capacity of the next batch's buffer from the size of the batch in {@code out}, with some room to spare.
     */
    private void expect(ByteBuf out) {
        int bytes = out.readableBytes();
        expected = Math.max(MIN_BUFFER_BYTES, Math.min(bytes + bytes / 4, MAX_BATCH_BYTES + MIN_BUFFER_BYTES));
    }

    private ByteBuf buffer() {
        ByteBuf buffer = batch;
        if (buffer == null) {
            buffer = context().alloc().buffer(expected);
            batch = buffer;
        }
        return buffer;
    }

    private void planFlush() {
        if (!flushPlanned) {
            flushPlanned = true;
            context().channel().eventLoop().execute(this::flushPlanned);
        }
    }

    private void flushPlanned() {
        if (flushPlanned) {
            flushBatch();
        }
    }
}
