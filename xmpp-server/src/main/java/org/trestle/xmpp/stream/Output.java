package org.trestle.xmpp.stream;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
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

    private final Supplier<ChannelHandlerContext> connection;
    private final boolean framed;
    private @Nullable ByteBuf gathered;
    private int expected = LEAST_BYTES;
    private boolean flushPlanned;
    private @Nullable WriteWatch watch;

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
        if (room.readableBytes() >= GATHERED_BYTES) {
            gathered = null;
            expect(room);
            context().write(room, promise());
        }
        planFlush();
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

    /** Sends what was gathered, if anything. */
    void flushGathered() {
        flushPlanned = false;

        ByteBuf out = gathered;
        gathered = null;
        if (out != null) {
            expect(out);
            context().write(out, promise());
        }
        context().flush();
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
