package org.trestle.xmpp.stream.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Priority;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Token;
import org.trestle.xmpp.stream.BufferUsageListener;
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

    /** @param framed whether each element is sent in a WebSocket frame of its own */
    protected ChannelStreamTransport(
            StreamLimits limits, StreamCounters counters, ListenerConnectionLimiter.Ticket ticket, boolean framed) {
        this.limits = limits;
        this.counters = counters;
        this.ticket = ticket;
        this.output = new OutputBatcher(this::context, framed);
        this.input = new InboundFlowController(
                this::next,
                token -> stream().receive(token),
                on -> context().channel().config().setAutoRead(on));
    }

    public abstract StreamLifecycleHandler stream();

    /** Returns the next token of the input that has arrived, or null if it is incomplete. */
    protected abstract @Nullable Token nextToken();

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
        guard = ConnectionBufferLimiter.install(context.channel(), limits.buffers());
        guard.measure(inputBytes);
    }

    private @Nullable Token next() {
        Token token = nextToken();
        if (token == null && guard != null) {
            guard.update();
        }
        return token;
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        try {
            input.drainLastTokens();
        } finally {
            disconnect();
        }
    }

    private void disconnect() {
        output.release();
        input.stop();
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
        output.flushBatch();
        context.fireChannelReadComplete();
    }

    @Override
    public final void channelWritabilityChanged(ChannelHandlerContext context) {
        if (writable()) {
            stream().writableAgain();
        }
        context.fireChannelWritabilityChanged();
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException || cause instanceof DecoderException) {
            LOG.debug("connection lost: peer={} why={}", peer(), cause.getMessage());
            context.close();
        } else {
            stream().failed(cause);
        }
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
        if (output.waiting() > limits.maxWaiting()) {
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
        context().close();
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
    public final void gateInput(Supplier<@Nullable CompletionStage<?>> obstacle) {
        input.gate(obstacle, stream()::later);
    }

    @Override
    public final void reading(boolean on) {
        if (!on && guard != null) {
            guard.useSmallReads();
        }
        input.wanted(on);
        if (on && !input.isDraining()) {
            stream().later(input::drain);
        }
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
    public final void priority(Priority priority) {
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
