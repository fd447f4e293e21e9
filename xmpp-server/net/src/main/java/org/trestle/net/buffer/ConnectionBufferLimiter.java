package org.trestle.net.buffer;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.turn.net.DecoderBuffer;

/**
 * Counts the input and output buffers of one connection against the node's memory limits ({@link ConnectionResourceBudgets}). It
 * resets the connection if the connection is evicted to free memory, or if the peer leaves too much output unread.
 *
 * <p>Only the {@link FairReader} precedes it in the pipeline, so it also counts output that the TLS handler generates itself, such as
 * key updates. Confined to the connection's event loop.
 */
public final class ConnectionBufferLimiter extends ChannelDuplexHandler {
    /**
     * The maximum output, in bytes, that may be queued because the socket buffer is full. HTTP connections are exempt,
     * because they queue only one response at a time.
     */
    public static final int MAX_UNREAD_BYTES = 256 * 1024;

    /** The approximate memory, in bytes, that one queued write uses in addition to its data buffer. */
    private static final int WRITE_OVERHEAD_BYTES = 256;

    /** The maximum size of a write that is treated as a control reply, such as a TLS key update or a WebSocket pong. */
    private static final int MAX_CONTROL_REPLY_BYTES = 192;

    /** Selects which of the connection's queued output counts against the node's memory limit for unread output. */
    public enum Output {
        /**
         * The mode before login. All queued output counts against the node's memory limit, and the connection is reset
         * if its queued output exceeds {@link #MAX_UNREAD_BYTES}.
         */
        BEFORE_LOGIN,
        /**
         * The mode for HTTP connections. All queued output counts against the node's memory limit. There is no limit
         * per connection, because the server writes only one response at a time.
         */
        HTTP,
        /**
         * The mode for an established XMPP session. Only small automatic replies, such as WebSocket pongs, count
         * against the node's memory limit for output. Queued stanzas do not, because the session limits them
         * separately.
         */
        SESSION
    }

    private final Channel channel;
    private final ConnectionResourceBudgets budgets;
    private final EvictingMemoryBudget.Account input;
    private final EvictingMemoryBudget.Account output;
    private final List<DecoderBuffer> decoders = new ArrayList<>(2);

    private final ReadSizeLimiter readSize = new ReadSizeLimiter();
    private LongSupplier protocolBytes = () -> 0;
    private Output mode = Output.BEFORE_LOGIN;
    private Priority priority = Priority.UNAUTHENTICATED;
    private @Nullable Future<Channel> handshake;
    private long handshakeBytes;
    private long unreadBytes;
    private boolean reading;
    private boolean flushing;
    private boolean removed;
    private volatile boolean aborted;

    private ConnectionBufferLimiter(Channel channel, ConnectionResourceBudgets budgets) {
        this.channel = channel;
        this.budgets = budgets;
        this.input = budgets.input().open(this::abort);
        this.output = budgets.output().open(this::abort);
    }

    /** Returns the channel's {@code ConnectionBufferLimiter}, and first adds one to the pipeline if there is none. */
    public static ConnectionBufferLimiter install(Channel channel, ConnectionResourceBudgets budgets) {
        ConnectionBufferLimiter guard = channel.pipeline().get(ConnectionBufferLimiter.class);
        if (guard == null) {
            guard = new ConnectionBufferLimiter(channel, budgets);
            guard.readSize.install(channel.config());
            channel.pipeline().addFirst(guard);
            FairReader.install(channel);
        }
        return guard;
    }

    /** Returns the {@code ConnectionBufferLimiter} that was added to the channel's pipeline when the connection was accepted. */
    public static ConnectionBufferLimiter of(Channel channel) {
        ConnectionBufferLimiter guard = channel.pipeline().get(ConnectionBufferLimiter.class);
        // A closed channel has no handlers left. In that case, return a detached instance that counts nothing, so that
        // the caller needs no null check.
        if (guard == null) {
            guard = new ConnectionBufferLimiter(channel, Detached.BUDGETS);
            guard.removed = true;
        }
        return guard;
    }

    private static final class Detached {
        static final ConnectionResourceBudgets BUDGETS = ConnectionResourceBudgets.standalone();
    }

    public ConnectionResourceBudgets budgets() {
        return budgets;
    }

    /**
     * Starts measuring the buffer in which {@code decoder} collects incomplete frames, and counts it as buffered input
     * of this connection. Returns the decoder, which the caller must then add to the pipeline.
     */
    public <T extends ByteToMessageDecoder> T watch(T decoder) {
        decoders.removeIf(buffer -> buffer.isRemoved(channel.pipeline()));
        DecoderBuffer buffer = new DecoderBuffer(decoder, () -> reading);
        decoder.setCumulator(buffer);
        decoders.add(buffer);
        if (decoder instanceof SslHandler tls) {
            handshake = tls.handshakeFuture();
        }
        return decoder;
    }

    /**
     * Sets the function that returns how many bytes of input the connection's protocol handler is buffering. It is
     * called after each read.
     */
    public void measure(LongSupplier bytes) {
        protocolBytes = bytes;
    }

    /** Called when reading is paused, so that the peer's backlog stays in the socket when it continues. */
    public void useSmallReads() {
        readSize.useSmallReads();
    }

    /**
     * Keeps the pauses in force after the peer has closed the connection, if memory is short. The channel then stays active until
     * its input has been read.
     *
     * @param onHangUp runs once, within a read, if that happens
     */
    public void keepBackpressureAfterHangUp(Runnable onHangUp) {
        if (channel instanceof EpollSocketChannel socket) {
            readSize.obey(new HangUpBackpressure(socket, budgets.input(), onHangUp));
        }
    }

    /** A decoder asks for more after each read that has produced nothing, even while reading is paused. */
    @Override
    public void read(ChannelHandlerContext context) {
        if (!readSize.isPausedAfterHangUp()) {
            context.read();
        }
    }

    public void charge(Output kind) {
        mode = kind;
    }

    public void priority(Priority trust) {
        priority = trust;
        update();
        updateOutput();
    }

    /**
     * Recomputes how much input the connection is buffering. Call this when the protocol handler has consumed input
     * outside of a socket read.
     */
    public void update() {
        if (reading) {
            return;
        }
        long bytes = handshakeBytes + protocolBytes.getAsLong();
        for (int i = 0; i < decoders.size(); i++) {
            bytes += decoders.get(i).bytes(channel.pipeline());
        }
        input.set(removed || aborted ? 0 : ConnectionResourceBudgets.inputCharge(bytes), priority);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (aborted) {
            ReferenceCountUtil.release(message);
            return;
        }
        int received = message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
        reading = true;
        try {
            context.fireChannelRead(message);
        } finally {
            reading = false;
            // Count all bytes received during the TLS handshake as buffered. The TLS engine collects handshake messages
            // in its own memory, which cannot be measured.
            handshakeBytes = handshake == null || handshake.isDone() ? 0 : handshakeBytes + received;
            update();
        }
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (aborted) {
            ReferenceCountUtil.release(message);
            promise.tryFailure(new ClosedChannelException());
            return;
        }
        if (!(message instanceof ByteBuf bytes)
                || (mode == Output.SESSION && (!reading || bytes.readableBytes() > MAX_CONTROL_REPLY_BYTES))) {
            context.write(message, promise);
            return;
        }
        long cost = (long) bytes.capacity() + WRITE_OVERHEAD_BYTES;
        unreadBytes += cost;
        context.write(message, promise.unvoid()).addListener(done -> {
            unreadBytes -= cost;
            if (!flushing) {
                updateOutput();
            }
        });
    }

    /** Flushes the output. Only the bytes that the socket does not accept count against the output budget. */
    @Override
    public void flush(ChannelHandlerContext context) {
        flushing = true;
        try {
            context.flush();
        } finally {
            flushing = false;
        }
        if (mode != Output.HTTP && unreadBytes > MAX_UNREAD_BYTES) {
            abort();
        }
        updateOutput();
    }

    private void updateOutput() {
        output.set(removed || aborted ? 0 : unreadBytes, priority);
    }

    /** Resets the connection, which also frees its kernel buffers. Thread-safe. */
    public void abort() {
        if (!aborted) {
            aborted = true;
            channel.eventLoop().execute(this::reset);
        }
    }

    private void reset() {
        if (!channel.eventLoop().inEventLoop()) {
            channel.eventLoop().execute(this::reset); // The channel has moved; retry on its new event loop.
            return;
        }
        ChannelHandlerContext context = channel.pipeline().context(this);
        if (context != null && channel.isOpen()) {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
            // Close through this first handler's context to bypass the TLS handler, which would wait for the peer to
            // read its close_notify.
            context.close();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        release();
    }

    /** Stops counting the buffers, because the connection has closed. */
    public void release() {
        removed = true;
        input.clear();
        output.clear();
    }
}
