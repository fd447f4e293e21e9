package org.trestle.xmpp.stream;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.stanza.Stanza;

/**
 * What we send on one connection. Everything of one turn of the event loop goes into one buffer and out with one flush, which
 * is one system call and one TLS record for many small stanzas.
 */
final class Output {
    /** A gathered buffer that has grown beyond this is handed to the channel, where it counts as waiting. */
    private static final int GATHERED_BYTES = 16 * 1024;

    /** For a short stanza; whoever is told much at a time gets a buffer that need not grow. */
    private static final int LEAST_BYTES = 1024;

    /** Output of this size is flushed within the turn, so that a fan-out does not buffer it for all peers at the same time. */
    private static final int LARGE_BYTES = 64 * 1024;

    private final Supplier<ChannelHandlerContext> connection;
    private final boolean framed;
    private @Nullable ByteBuf gathered;
    private int expected = LEAST_BYTES;
    private boolean flushPlanned;
    private @Nullable WriteWatch watch;
    private @Nullable BufferWatch buffers;

    /** Whether the socket has left output behind. Small writes are then combined, since each would take a buffer of its own. */
    private boolean blocked;

    /** How many there were so far. */
    private int stanzas;

    /**
     * Says nothing yet.
     *
     * @param connection asked only once there is something to say
     * @param framed whether each text and each stanza is a message of a WebSocket, and declares its namespace
     */
    Output(Supplier<ChannelHandlerContext> connection, boolean framed) {
        this.connection = connection;
        this.framed = framed;
    }

    private ChannelHandlerContext context() {
        return connection.get();
    }

    void watch(WriteWatch other) {
        watch = other;
    }

    /** Reports the pending output to {@code other} from now on, instead of to the previous watch. */
    void watchBuffers(BufferWatch other) {
        if (buffers != null) {
            buffers.directOutput(0);
        }
        buffers = other;
        report();
    }

    /** Sends XML that stands for itself on this stream. */
    void xml(String xml) {
        ByteBuf room = room();
        if (framed) {
            int from = TextFrames.begin(room);
            ByteBufUtil.writeUtf8(room, xml);
            TextFrames.end(room, from);
        } else {
            ByteBufUtil.writeUtf8(room, xml);
        }
        writeIfFull(room);
        planFlush();
    }

    void stanza(Stanza stanza) {
        ByteBuf room = room();
        stanzas++;
        if (framed) {
            int from = TextFrames.begin(room);
            stanza.encodeAlone(room);
            TextFrames.end(room, from);
        } else {
            stanza.encode(room);
        }
        writeIfFull(room);
        planFlush();
    }

    private void writeIfFull(ByteBuf room) {
        int bytes = room.readableBytes();
        if (bytes < GATHERED_BYTES) {
            return;
        }
        gathered = null;
        expect(room);
        if (blocked || bytes >= LARGE_BYTES) {
            room.capacity(room.writerIndex()); // The channel counts the readable bytes, not the capacity.
        }
        context().write(room, promise());
        // A write watch must not hear of a stanza before its sender has recorded it.
        if (buffers != null && watch == null && !blocked && pending() >= LARGE_BYTES) {
            context().flush();
        }
        report();
    }

    /** Bytes that the peer has not taken, beyond the low water mark; 0 while it keeps up. */
    long waiting() {
        return context().channel().isWritable() ? 0 : context().channel().bytesBeforeWritable();
    }

    /** Sends what was gathered now. */
    ChannelFuture flush() {

        ByteBuf out = gathered;
        gathered = null;
        return context()
                .writeAndFlush(
                        out == null ? context().alloc().buffer(0) : out,
                        watched(context().newPromise()));
    }

    /** Sends the gathered output. While the socket is blocked, a partly filled buffer follows when the socket has drained. */
    void flushGathered() {
        flushPlanned = false;
        if (!blocked) {
            writeGathered();
        }
        context().flush();
        if (buffers != null && !blocked && pending() > 0) {
            blocked = true;
            context().writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> drained(written.isSuccess()));
        }
        report();
    }

    /** Hands the gathered output to the channel, so that it precedes what the caller writes to the channel itself. */
    void writeGathered() {
        ByteBuf out = gathered;
        gathered = null;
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

    /** Returns the bytes that the channel and its TLS handler hold. */
    private long pending() {
        ChannelOutboundBuffer outbound = context().channel().unsafe().outboundBuffer();
        return outbound == null ? 0 : outbound.totalPendingWriteBytes();
    }

    private void report() {
        BufferWatch known = buffers;
        if (known != null) {
            known.directOutput(pending() + (blocked && gathered != null ? gathered.capacity() : 0));
        }
    }

    /** Closes the connection and frees its output at once. A close through the TLS handler would first wait for the peer to read. */
    void discard() {
        ChannelHandlerContext first = context().pipeline().firstContext();
        if (first != null) {
            first.close();
        }
        stopReporting();
    }

    private void stopReporting() {
        BufferWatch known = buffers;
        buffers = null;
        if (known != null) {
            known.directOutput(0);
        }
    }

    /** Nobody wants a promise that nobody hears of: it would be an object for each write. */
    private ChannelPromise promise() {
        return watch == null ? context().voidPromise() : watched(context().newPromise());
    }

    private ChannelPromise watched(ChannelPromise promise) {
        WriteWatch known = watch;
        if (known != null) {
            int count = stanzas;
            promise.addListener(done -> {
                if (done.isSuccess()) {
                    known.written(count);
                }
            });
        }
        return promise;
    }

    /** The connection is gone, and what was gathered with it. */
    void over() {
        stopReporting();
        ByteBuf out = gathered;
        gathered = null;
        if (out != null) {
            out.release();
        }
        WriteWatch known = watch;
        if (known != null) {
            known.over();
        }
    }

    /** The next turn brings about as much as this one. */
    private void expect(ByteBuf out) {
        int bytes = out.readableBytes();
        expected = Math.max(LEAST_BYTES, Math.min(bytes + bytes / 4, GATHERED_BYTES + LEAST_BYTES));
    }

    private ByteBuf room() {
        ByteBuf room = gathered;
        if (room == null) {
            room = context().alloc().buffer(expected);
            gathered = room;
        }
        return room;
    }

    private void planFlush() {
        if (!flushPlanned) {
            flushPlanned = true;
            context().channel().eventLoop().execute(this::flushPlanned);
        }
    }

    private void flushPlanned() {
        if (flushPlanned) {
            flushGathered();
        }
    }
}
