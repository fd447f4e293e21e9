package org.trestle.xmpp.stream;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.budget.Priority;
import org.trestle.net.Admission;
import org.trestle.net.buffer.BufferGuard;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Token;
import org.trestle.xmpp.xml.Tokenizer;
import org.trestle.xmpp.xml.XmlLimits;

/** Transports a stream over TCP, as one XML document in each direction (RFC 6120 4). */
final class StreamHandler extends ChannelInboundHandlerAdapter implements Carrier {
    private static final Logger LOG = LoggerFactory.getLogger(StreamHandler.class);

    private final InetSocketAddress peer;
    private final StreamLimits limits;
    private final StreamCounters counters;
    private final Admission.Ticket ticket;
    private final LoginWatch logins;
    private final ChannelSecurity security;
    private final CarriedStream stream;
    private final Tokenizer tokenizer;
    private final Inflow inflow;
    private final Output output = new Output(this::context, false);

    private @Nullable ChannelHandlerContext context;
    private @Nullable BufferGuard guard;
    private XmlLimits now;

    StreamHandler(
            InetSocketAddress peer,
            StreamLimits limits,
            StreamCounters counters,
            Admission.Ticket ticket,
            TlsStart tls,
            LoginWatch logins,
            Function<CarriedStream, Protocol> protocol) {
        this.peer = peer;
        this.limits = limits;
        this.counters = counters;
        this.ticket = ticket;
        this.logins = logins;
        this.security = new ChannelSecurity(this, tls);
        this.stream = new CarriedStream(this, limits, counters, protocol);
        this.now = limits.beforeAuthentication();
        this.tokenizer = new Tokenizer(now);
        this.inflow = new Inflow(this::next, stream::take, this::read);
    }

    CarriedStream stream() {
        return stream;
    }

    ChannelHandlerContext context() {
        ChannelHandlerContext known = context;
        if (known == null) {
            throw new IllegalStateException("the stream is not attached to a channel yet");
        }
        return known;
    }

    private @Nullable Token next() {
        Token token = tokenizer.next();
        if (token == null && guard != null) {
            guard.update();
        }
        return token;
    }

    private void read(boolean on) {
        context().channel().config().setAutoRead(on);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        this.context = context;
        guard = BufferGuard.install(context.channel(), limits.buffers());
        guard.measure(tokenizer::capacity);
        stream.connected();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        inflow.came();
        try {
            tokenizer.append(in);
        } finally {
            in.release();
        }
        inflow.drain();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        output.flushGathered();
        context.fireChannelReadComplete();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (writable()) {
            stream.writableAgain();
        }
        context.fireChannelWritabilityChanged();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        output.over();
        inflow.over();
        try {
            stream.disconnected();
        } finally {
            ticket.giveBack();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
            security.secured();
        } else if (event instanceof SslHandshakeCompletionEvent handshake) {
            String why = why(handshake.cause());
            counters.count(Event.TLS_FAILED);
            LOG.debug("TLS handshake failed: peer={} why={}", peer, why);
            logins.refused(
                    peer,
                    null,
                    "tls-failed",
                    why == null
                            ? "the peer disconnected during the TLS handshake: it may not trust this server's "
                                    + "certificate"
                            : "TLS handshake failed: " + why);
            context.close();
        }
        context.fireUserEventTriggered(event);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException || cause instanceof DecoderException) {
            LOG.debug("connection lost: peer={} why={}", peer, why(cause));
            context.close();
        } else {
            stream.failed(cause);
        }
    }

    private static @Nullable String why(@Nullable Throwable cause) {
        return cause == null ? null : cause.getMessage();
    }

    @Override
    public EventLoop loop() {
        return context().channel().eventLoop();
    }

    @Override
    public InetSocketAddress peer() {
        return peer;
    }

    @Override
    public int port() {
        return context().channel().localAddress() instanceof InetSocketAddress own ? own.getPort() : 0;
    }

    @Override
    public Security security() {
        return security;
    }

    @Override
    public void open(OwnHeader header, @Nullable List<Element> features) {
        output.xml(StreamText.open(header) + (features == null ? "" : StreamText.features(features)));
    }

    @Override
    public void say(String xml) {
        output.xml(xml);
        dropIfNotReading();
    }

    @Override
    public void send(Stanza stanza) {
        output.stanza(stanza);
        dropIfNotReading();
    }

    private void dropIfNotReading() {
        if (output.waiting() > limits.maxWaiting()) {
            counters.count(Event.SLOW_PEER_DROPPED);
            LOG.debug("disconnecting a peer that does not read its output: peer={}", peer);
            // No stream error is sent, because the peer would not read it.
            abort();
        }
    }

    @Override
    public void watch(WriteWatch watch) {
        output.watch(watch);
    }

    @Override
    public void flush() {
        output.flushGathered();
    }

    @Override
    public void keepAlive() {
        output.xml(" ");
    }

    @Override
    public void end(@Nullable StreamError error) {
        inflow.untilTheEnd();
        output.xml((error == null ? "" : StreamText.error(error)) + StreamText.END);
        output.flushGathered();
    }

    @Override
    public void close() {
        output.flush().addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    public void abort() {
        context().close();
    }

    @Override
    public void discard() {
        output.discard();
    }

    @Override
    public void watchBuffers(BufferWatch watch) {
        output.watchBuffers(watch);
    }

    @Override
    public boolean writable() {
        return context().channel().isWritable();
    }

    @Override
    public boolean heard() {
        return inflow.heard();
    }

    /** Returns the number of bytes received after the current element. */
    int buffered() {
        return tokenizer.buffered();
    }

    @Override
    public void reading(boolean on) {
        inflow.wanted(on);
        if (on && !inflow.isDraining()) {
            stream.later(inflow::drain);
        }
    }

    @Override
    public void hold() {
        inflow.hold();
    }

    @Override
    public void goOn() {
        inflow.goOn();
    }

    @Override
    public void priority(Priority priority) {
        if (guard != null) {
            guard.charge(BufferGuard.Output.SESSION);
            guard.priority(priority);
        }
    }

    @Override
    public void authenticated() {
        if (guard != null) {
            guard.priority(Priority.ANONYMOUS);
        }
        ticket.authenticated();
        now = limits.afterAuthentication();
        tokenizer.withLimits(now);
    }

    @Override
    public void largestStanza(int bytes) {
        if (bytes > now.maxBytes()) {
            now = now.withMaxBytes(bytes);
            tokenizer.withLimits(now);
        }
    }

    @Override
    public void restart() {
        tokenizer.restart(now);
    }

    @Override
    public CompletionStage<Void> moveTo(EventLoop target) {
        output.flushGathered();
        return Relocation.of(context().channel(), target);
    }
}
