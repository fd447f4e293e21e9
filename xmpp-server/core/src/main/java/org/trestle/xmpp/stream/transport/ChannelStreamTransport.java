package org.trestle.xmpp.stream.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Priority;
import org.trestle.base.loop.WorkShare;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.TlsRefusal;
import org.trestle.net.WriteFailures;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.net.buffer.FairReader;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.BufferUsageListener;
import org.trestle.xmpp.stream.InputPolicy;
import org.trestle.xmpp.stream.InputState;
import org.trestle.xmpp.stream.StreamCounters;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.StreamTransport;

/**
 * What the transports that own one netty channel have in common: batched output, input with backpressure, and the
 * accounting of their buffers. A subclass supplies the framing.
 */
public abstract class ChannelStreamTransport extends ChannelInboundHandlerAdapter implements StreamTransport {
    private static final Logger LOG = LoggerFactory.getLogger(ChannelStreamTransport.class);

    protected final StreamLimits limits;
    protected final StreamCounters counters;
    protected final InboundFlowController input;
    protected final OutputBatcher output;
    private final ListenerConnectionLimiter.Ticket ticket;
    private @Nullable ChannelHandlerContext context;
    private @Nullable ConnectionBufferLimiter guard;
    private @Nullable WorkShare share;
    private @Nullable ReadCoalescer coalescer;

    /** @param framed whether each element is sent in a WebSocket frame of its own */
    protected ChannelStreamTransport(
            StreamLimits limits, StreamCounters counters, ListenerConnectionLimiter.Ticket ticket, boolean framed) {
        this.limits = limits;
        this.counters = counters;
        this.ticket = ticket;
        this.output = new OutputBatcher(this::context, framed);
        this.input = new InboundFlowController(new Input(), limits.buffers().input());
    }

    public abstract StreamLifecycleHandler stream();

    /** Returns the next token of the input that has arrived, or null if it is incomplete. */
    protected abstract @Nullable Token nextToken();

    /** Returns the memory that holds input for {@link #nextToken}. */
    protected abstract long unparsedBytes();

    /** Returns whether anything has arrived behind the last token. */
    protected abstract boolean hasUnparsedInput();

    /** Frees the unparsed input, after the stream has ended. */
    protected void releaseInput() {}

    public final ChannelHandlerContext context() {
        ChannelHandlerContext current = context;
        if (current == null) {
            throw new IllegalStateException("the stream is not attached to a channel yet");
        }
        return current;
    }

    /** Attaches the transport to its channel. {@code inputBytes} measures the memory that holds unparsed input. */
    protected final void attach(ChannelHandlerContext context, LongSupplier inputBytes) {
        this.context = context;
        share = FairReader.shareOf(context.channel());
        share.chargeTo(() -> peer().unauthenticated());
        guard = ConnectionBufferLimiter.install(context.channel(), limits.buffers());
        guard.measure(inputBytes);
        guard.keepBackpressureAfterHangUp(() -> stream().later(this::hungUp));
        WriteFailures.keepReading(context.channel());
    }

    private final class Input implements InboundFlowController.Connection {
        private boolean unsentLimited;

        @Override
        public @Nullable Token next() {
            Token token = nextToken();
            if (token == null && guard != null) {
                guard.update();
                limitReadSize();
            }
            return token;
        }

        @Override
        public boolean hasInput() {
            return hasUnparsedInput();
        }

        @Override
        public boolean isEndDeferred() {
            return FairReader.isEndDeferred(context().channel());
        }

        @Override
        public WorkShare share() {
            return ChannelStreamTransport.this.share();
        }

        @Override
        public void runNow(Runnable task) {
            stream().run(task);
        }

        @Override
        public void handle(Token token) {
            stream().receive(token);
        }

        @Override
        public void read(boolean on) {
            limitReadSize();
            context().channel().config().setAutoRead(on);
        }

        @Override
        public void stopDelayingReads() {
            if (coalescer != null) {
                coalescer.stop();
            }
        }

        @Override
        public long unparsedBytes() {
            return ChannelStreamTransport.this.unparsedBytes();
        }

        @Override
        public boolean probeOutput() {
            if (!unsentLimited) {
                unsentLimited = true;
                SocketProgress.limitUnsentBytes(context().channel());
            }
            return writable();
        }

        @Override
        public ConnectionPeer peer() {
            return ChannelStreamTransport.this.peer();
        }

        @Override
        public void abort() {
            discard();
        }

        @Override
        public void execute(Runnable task) {
            stream().later(task);
        }
    }

    private void limitReadSize() {
        if (guard != null && input.isShortOfRoom()) {
            guard.useSmallReads();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        if (guard != null) {
            guard.release();
        }
        input.parseDeferredInput();
        input.disconnected(stream().connectionEnded(hasUnparsedInput()), this::disconnect);
    }

    private void hungUp() {
        input.parseDeferredInput();
        if (stream().connectionEnded(true)) {
            stream().writableAgain();
            input.hungUp();
        } else {
            discard();
        }
    }

    private void disconnect() {
        output.release();
        releaseInput();
        try {
            stream().disconnected();
        } finally {
            ticket.release();
        }
    }

    @Override
    public void authenticated() {
        if (guard != null) {
            guard.priority(Priority.ANONYMOUS);
        }
        ticket.authenticated();
    }

    @Override
    public final void channelReadComplete(ChannelHandlerContext context) {
        limitReadSize();
        if (input.mayDelayReads()) {
            if (coalescer == null) {
                coalescer = new ReadCoalescer(context.channel(), ReadCoalescer.MAX_DELAY);
            }
            coalescer.start();
        }
        output.flushBatch();
        context.fireChannelReadComplete();
    }

    @Override
    public final void channelWritabilityChanged(ChannelHandlerContext context) {
        if (writable()) {
            stream().writableAgain();
            if (input.state() == InputState.UNREAD) {
                stream().later(input::drain);
            }
        }
        context.fireChannelWritabilityChanged();
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException) {
            stream().connectionReset();
        }
        if (WriteFailures.isExpected(context.channel(), cause)) {
            return;
        }
        if (cause instanceof IOException || cause instanceof DecoderException) {
            LOG.debug("connection lost: peer={} why={}", peer(), cause.getMessage());
            context.close();
        } else {
            stream().failed(cause);
        }
    }

    @Override
    public final WorkShare share() {
        return Objects.requireNonNull(share);
    }

    @Override
    public final EventLoop loop() {
        return context().channel().eventLoop();
    }

    @Override
    public final void sendXml(String xml) {
        output.xml(xml);
        dropIfNotReading();
    }

    @Override
    public final void send(Stanza stanza) {
        output.stanza(stanza);
        dropIfNotReading();
    }

    private void dropIfNotReading() {
        if (output.waiting() > limits.maxWaiting()
                && !WriteFailures.isOnlyReading(context().channel())) {
            counters.count(Event.SLOW_PEER_DROPPED);
            LOG.debug("disconnecting a peer that does not read its output: peer={}", peer());
            // No stream error is sent, because the peer would not read it.
            abort();
        }
    }

    @Override
    public final void flush() {
        output.flushBatch();
    }

    @Override
    public final void abort() {
        TlsRefusal.close(context().channel());
    }

    @Override
    public final void reset() {
        TlsRefusal.reset(context().channel());
    }

    @Override
    public final void discard() {
        output.discard();
    }

    @Override
    public final void watchBuffers(BufferUsageListener watch) {
        output.watchBuffers(watch);
    }

    @Override
    public final boolean hasAcceptedOutputWithin(Duration period) {
        return SocketProgress.hasSentWithin(context().channel(), period);
    }

    @Override
    public final boolean writable() {
        return context().channel().isWritable();
    }

    @Override
    public final boolean receivedSinceLastCheck() {
        return input.receivedSinceLastCheck();
    }

    @Override
    public final void watchInput(Runnable inputListener) {
        input.watch(inputListener);
    }

    @Override
    public final InputState inputState() {
        return input.state();
    }

    @Override
    public final void readUntilClosed() {
        input.readUntilClosed();
    }

    @Override
    public final void reading(boolean on) {
        input.wanted(on);
    }

    @Override
    public final void suspendInput() {
        input.suspend();
    }

    @Override
    public final void resumeInput() {
        input.resume();
    }

    @Override
    public final void established(InputPolicy policy, Priority priority) {
        input.open(policy, priority);
        if (guard != null) {
            guard.charge(ConnectionBufferLimiter.Output.SESSION);
            guard.priority(priority);
        }
    }

    @Override
    public final CompletionStage<Void> moveTo(EventLoop target) {
        output.flushBatch();
        return ChannelEventLoopMover.of(context().channel(), target);
    }
}
