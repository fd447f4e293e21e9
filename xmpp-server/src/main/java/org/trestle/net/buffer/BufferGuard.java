package org.trestle.net.buffer;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.budget.Priority;
import org.trestle.turn.net.DecoderBuffer;

/**
 * Charges the buffers of one connection to the {@link BufferBudgets}, and resets the connection when it is shed or leaves too much
 * unread. It is the first handler of the pipeline, so it also sees what TLS writes on its own, such as key updates. Confined to
 * the connection's event loop.
 */
public final class BufferGuard extends ChannelDuplexHandler {
    /**
     * The maximum output, in bytes, that may be queued because the socket buffer is full. HTTP connections are exempt,
     * because they queue only one response at a time.
     */
    public static final int MAX_UNREAD_BYTES = 256 * 1024;

    /** The approximate cost of a queued write beyond its buffer. */
    private static final int WRITE_OVERHEAD_BYTES = 256;

    /** The maximum size of a write that is treated as a control reply, such as a TLS key update or a WebSocket pong. */
    private static final int MAX_CONTROL_REPLY_BYTES = 192;

    /** Selects which output of the connection counts against the output budget. */
    public enum Output {
        /** All output, up to {@link #MAX_UNREAD_BYTES}. */
        BEFORE_LOGIN,
        /** All output, without a limit for the connection, because the server writes one response at a time. */
        HTTP,
        /**
         * Only small control replies that are written during a read, such as pongs. The session charges its stanzas to
         * a budget itself.
         */
        SESSION
    }

    private final Channel channel;
    private final BufferBudgets budgets;
    private final SheddingBudget.Account input;
    private final SheddingBudget.Account output;
    private final List<DecoderBuffer> decoders = new ArrayList<>(2);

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

    private BufferGuard(Channel channel, BufferBudgets budgets) {
        this.channel = channel;
        this.budgets = budgets;
        this.input = budgets.input().open(this::abort);
        this.output = budgets.output().open(this::abort);
    }

    /** Returns the guard of the channel, after adding one if there is none. */
    public static BufferGuard install(Channel channel, BufferBudgets budgets) {
        BufferGuard guard = channel.pipeline().get(BufferGuard.class);
        if (guard == null) {
            guard = new BufferGuard(channel, budgets);
            channel.pipeline().addFirst(guard);
        }
        return guard;
    }

    /** Returns the guard that the accepting port has installed. */
    public static BufferGuard of(Channel channel) {
        BufferGuard guard = channel.pipeline().get(BufferGuard.class);
        // A closed channel has no handlers left, so the caller gets a guard that is outside the pipeline and charges
        // nothing.
        if (guard == null) {
            guard = new BufferGuard(channel, Detached.BUDGETS);
            guard.removed = true;
        }
        return guard;
    }

    private static final class Detached {
        static final BufferBudgets BUDGETS = BufferBudgets.standalone();
    }

    public BufferBudgets budgets() {
        return budgets;
    }

    /** Charges the incomplete frames of a decoder, which the caller adds to the pipeline next. */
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

    /** Sets the function that tells how much input the current protocol holds, in bytes. It is called after each read. */
    public void measure(LongSupplier bytes) {
        protocolBytes = bytes;
    }

    public void charge(Output kind) {
        mode = kind;
    }

    public void priority(Priority trust) {
        priority = trust;
        update();
        updateOutput();
    }

    /** Measures the input again. Call this when the protocol has consumed input outside of a read. */
    public void update() {
        if (reading) {
            return;
        }
        long bytes = handshakeBytes + protocolBytes.getAsLong();
        for (int i = 0; i < decoders.size(); i++) {
            bytes += decoders.get(i).bytes(channel.pipeline());
        }
        input.set(removed || aborted ? 0 : BufferBudgets.inputCharge(bytes), priority);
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
            // The TLS engine collects handshake messages in memory that cannot be measured.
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
            channel.eventLoop().execute(this::reset); // The connection has moved to another loop.
            return;
        }
        ChannelHandlerContext context = channel.pipeline().context(this);
        if (context != null && channel.isOpen()) {
            channel.config().setOption(ChannelOption.SO_LINGER, 0);
            // Closing from here bypasses TLS, which would wait for the peer to read its close_notify.
            context.close();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        removed = true;
        input.clear();
        output.clear();
    }
}
