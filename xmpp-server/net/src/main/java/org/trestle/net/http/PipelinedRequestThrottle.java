package org.trestle.net.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes input to the HTTP decoder in small pieces, and pauses while a request is being answered. Otherwise the decoder
 * could turn one read of pipelined requests into thousands of objects. The socket is read only while this handler's
 * queue is empty. That bounds the memory, and still lets the server notice when a client disconnects while waiting for
 * its response.
 */
final class PipelinedRequestThrottle extends ChannelDuplexHandler {
    private static final int PIECE_BYTES = 1024;

    private final Deque<ByteBuf> queue = new ArrayDeque<>(2);
    private final BooleanSupplier open;

    private @Nullable ChannelHandlerContext context;
    private long queuedBytes;
    private long fedBytes;
    private boolean feeding;
    private boolean paused;

    /**
     * Creates the handler for one connection.
     *
     * @param open returns whether the connection is ready for more input. Whenever the connection becomes ready again,
     *     the caller must call {@link #feed}.
     */
    PipelinedRequestThrottle(BooleanSupplier open) {
        this.open = open;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext added) {
        context = added;
    }

    @Override
    public void channelRead(ChannelHandlerContext unused, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        queue.add(bytes);
        queuedBytes += bytes.capacity();
        feed();
    }

    /**
     * Suppresses the HTTP decoder's requests to read from the socket while input is paused. The decoder asks for more
     * input whenever it has produced no message, which would defeat the backpressure.
     */
    @Override
    public void read(ChannelHandlerContext here) {
        if (!paused) {
            here.read();
        }
    }

    void feed() {
        ChannelHandlerContext here = context;
        if (feeding || here == null) {
            return;
        }
        feeding = true;
        try {
            while (!queue.isEmpty() && open.getAsBoolean()) {
                ByteBuf first = queue.element();
                int length = Math.min(PIECE_BYTES, first.readableBytes());
                // Copy the piece instead of slicing it. A slice would keep the whole receive buffer alive for as long
                // as the decoder holds an incomplete line.
                ByteBuf piece = here.alloc().buffer(length).writeBytes(first, length);
                if (!first.isReadable()) {
                    queuedBytes -= first.capacity();
                    queue.remove().release();
                }
                fedBytes += length;
                here.fireChannelRead(piece);
            }
        } finally {
            feeding = false;
        }
        pause(here, !queue.isEmpty());
    }

    private void pause(ChannelHandlerContext here, boolean wanted) {
        if (wanted != paused) {
            paused = wanted;
            here.channel().config().setAutoRead(!wanted);
        }
    }

    /** Returns the memory that the queued input occupies. */
    long queuedBytes() {
        return queuedBytes;
    }

    /** Returns the number of bytes passed to the decoder since the connection began. */
    long fedBytes() {
        return fedBytes;
    }

    /**
     * Discards the queued input when the handler is removed, as happens in a WebSocket upgrade. No valid data is lost,
     * because a client must not send frames before it has the response to its upgrade request (RFC 6455 4.1).
     */
    @Override
    public void handlerRemoved(ChannelHandlerContext here) {
        context = null;
        queue.forEach(ByteBuf::release);
        queue.clear();
        queuedBytes = 0;
        if (here.channel().isActive()) {
            pause(here, false);
        }
    }
}
