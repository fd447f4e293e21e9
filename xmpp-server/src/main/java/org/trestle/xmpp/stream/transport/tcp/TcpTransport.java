package org.trestle.xmpp.stream.transport.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.budget.Priority;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.BufferUsageListener;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.ServerHeader;
import org.trestle.xmpp.stream.StanzaWrittenListener;
import org.trestle.xmpp.stream.StreamCounters;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.StreamProtocolHandler;
import org.trestle.xmpp.stream.StreamTransport;
import org.trestle.xmpp.stream.TransportSecurity;
import org.trestle.xmpp.stream.transport.ChannelEventLoopMover;
import org.trestle.xmpp.stream.transport.InboundFlowController;
import org.trestle.xmpp.stream.transport.OutputBatcher;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Token;
import org.trestle.xmpp.xml.Tokenizer;
import org.trestle.xmpp.xml.XmlLimits;

/** Transports a stream over TCP, as one XML document in each direction (RFC 6120 4). */
public final class TcpTransport extends ChannelInboundHandlerAdapter implements StreamTransport {
    private static final Logger LOG = LoggerFactory.getLogger(TcpTransport.class);

    private final ConnectionPeer peer;
    private final StreamLimits limits;
    private final StreamCounters counters;
    private final ListenerConnectionLimiter.Ticket ticket;
    private final LoginListener logins;
    private final TcpTransportSecurity security;
    private final StreamLifecycleHandler stream;
    private final Tokenizer tokenizer;
    private final InboundFlowController input;
    private final OutputBatcher output = new OutputBatcher(this::context, false);

    private @Nullable ChannelHandlerContext context;
    private @Nullable ConnectionBufferLimiter guard;
    private XmlLimits xmlLimits;

    public TcpTransport(
            ConnectionPeer peer,
            StreamLimits limits,
            StreamCounters counters,
            ListenerConnectionLimiter.Ticket ticket,
            TlsHandlerFactory tls,
            LoginListener logins,
            Function<StreamLifecycleHandler, StreamProtocolHandler> protocol) {
        this.peer = peer;
        this.limits = limits;
        this.counters = counters;
        this.ticket = ticket;
        this.logins = logins;
        this.security = new TcpTransportSecurity(this, tls);
        this.stream = new StreamLifecycleHandler(this, limits, counters, protocol);
        this.xmlLimits = limits.beforeAuthentication();
        this.tokenizer = new Tokenizer(xmlLimits);
        this.input = new InboundFlowController(this::next, stream::receive, this::read);
    }

    public StreamLifecycleHandler stream() {
        return stream;
    }

    ChannelHandlerContext context() {
        ChannelHandlerContext current = context;
        if (current == null) {
            throw new IllegalStateException("the stream is not attached to a channel yet");
        }
        return current;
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
        guard = ConnectionBufferLimiter.install(context.channel(), limits.buffers());
        guard.measure(tokenizer::capacity);
        stream.connected();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        input.markReceived();
        try {
            tokenizer.append(in);
        } finally {
            in.release();
        }
        input.drain();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        output.flushBatch();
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
        output.release();
        input.stop();
        try {
            stream.disconnected();
        } finally {
            ticket.release();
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
                    peer.client(),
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
    public ConnectionPeer peer() {
        return peer;
    }

    @Override
    public TransportSecurity security() {
        return security;
    }

    @Override
    public void open(ServerHeader header, @Nullable List<Element> features) {
        output.xml(StreamLevelXmlBuilder.open(header)
                + (features == null ? "" : StreamLevelXmlBuilder.features(features)));
    }

    @Override
    public void sendFeatures(List<Element> features) {
        sendXml(StreamLevelXmlBuilder.features(features));
    }

    @Override
    public void sendXml(String xml) {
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
    public void watch(StanzaWrittenListener watch) {
        output.watch(watch);
    }

    @Override
    public void flush() {
        output.flushBatch();
    }

    @Override
    public void keepAlive() {
        output.xml(" ");
    }

    @Override
    public void end(@Nullable StreamError error) {
        input.readUntilClosed();
        output.xml((error == null ? "" : StreamLevelXmlBuilder.error(error)) + StreamLevelXmlBuilder.END);
        output.flushBatch();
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
    public void watchBuffers(BufferUsageListener watch) {
        output.watchBuffers(watch);
    }

    @Override
    public boolean writable() {
        return context().channel().isWritable();
    }

    @Override
    public boolean receivedSinceLastCheck() {
        return input.receivedSinceLastCheck();
    }

    /** Returns the number of input bytes that follow the current element and have not been parsed yet. */
    int buffered() {
        return tokenizer.buffered();
    }

    @Override
    public void reading(boolean on) {
        input.wanted(on);
        if (on && !input.isDraining()) {
            stream.later(input::drain);
        }
    }

    @Override
    public void suspendInput() {
        input.suspend();
    }

    @Override
    public void resumeInput() {
        input.resume();
    }

    @Override
    public void priority(Priority priority) {
        if (guard != null) {
            guard.charge(ConnectionBufferLimiter.Output.SESSION);
            guard.priority(priority);
        }
    }

    @Override
    public void authenticated() {
        if (guard != null) {
            guard.priority(Priority.ANONYMOUS);
        }
        ticket.authenticated();
        xmlLimits = limits.afterAuthentication();
        tokenizer.withLimits(xmlLimits);
    }

    @Override
    public void raiseStanzaLimit(int bytes) {
        if (bytes > xmlLimits.maxBytes()) {
            xmlLimits = xmlLimits.withMaxBytes(bytes);
            tokenizer.withLimits(xmlLimits);
        }
    }

    @Override
    public void restart() {
        tokenizer.restart(xmlLimits);
    }

    @Override
    public CompletionStage<Void> moveTo(EventLoop target) {
        output.flushBatch();
        return ChannelEventLoopMover.of(context().channel(), target);
    }
}
