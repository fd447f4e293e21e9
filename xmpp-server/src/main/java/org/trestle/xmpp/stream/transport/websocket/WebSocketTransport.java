package org.trestle.xmpp.stream.transport.websocket;

import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.util.ReferenceCountUtil;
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
import org.trestle.net.http.WebSocketMessageAssembler;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.BufferUsageListener;
import org.trestle.xmpp.stream.PerPortStreamRegistry;
import org.trestle.xmpp.stream.ServerHeader;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.StreamProtocolHandler;
import org.trestle.xmpp.stream.StreamTransport;
import org.trestle.xmpp.stream.TransportSecurity;
import org.trestle.xmpp.stream.transport.ChannelEventLoopMover;
import org.trestle.xmpp.stream.transport.HttpTransportSecurity;
import org.trestle.xmpp.stream.transport.InboundFlowController;
import org.trestle.xmpp.stream.transport.OutputBatcher;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Token;
import org.trestle.xmpp.xml.XmlWriter;

/** Transports a stream over a WebSocket, with one XML document per message (RFC 7395). */
public final class WebSocketTransport extends ChannelInboundHandlerAdapter implements StreamTransport {
    /** The path of the WebSocket endpoint. */
    public static final String PATH = "/xmpp-websocket";

    private static final Logger LOG = LoggerFactory.getLogger(WebSocketTransport.class);
    private static final String FRAMING = " xmlns='" + WebSocketFrameParser.FRAMING + "'";

    /** The closing element, in exactly the form that some clients compare character by character. */
    private static final String CLOSE = "<close xmlns=\"" + WebSocketFrameParser.FRAMING + "\" />";

    private final HttpTransportSecurity client;
    private final StreamLimits limits;
    private final PerPortStreamRegistry endpoint;
    private final ListenerConnectionLimiter.Ticket ticket;
    private final Runnable onAuthenticated;
    private final StreamLifecycleHandler stream;
    private final WebSocketFrameParser elements;
    private final InboundFlowController input;
    private final OutputBatcher output = new OutputBatcher(this::context, true);

    private @Nullable ChannelHandlerContext context;
    private @Nullable ConnectionBufferLimiter guard;

    /** @param onAuthenticated called when the client has authenticated */
    public WebSocketTransport(
            HttpTransportSecurity client,
            StreamLimits limits,
            PerPortStreamRegistry endpoint,
            ListenerConnectionLimiter.Ticket ticket,
            Runnable onAuthenticated,
            Function<StreamLifecycleHandler, StreamProtocolHandler> protocol) {
        this.client = client;
        this.limits = limits;
        this.endpoint = endpoint;
        this.ticket = ticket;
        this.onAuthenticated = onAuthenticated;
        this.stream = new StreamLifecycleHandler(this, limits, endpoint.counters(), protocol);
        this.elements = new WebSocketFrameParser(limits.beforeAuthentication());
        this.input = new InboundFlowController(this::next, stream::receive, this::read);
    }

    public StreamLifecycleHandler stream() {
        return stream;
    }

    private ChannelHandlerContext context() {
        ChannelHandlerContext current = context;
        if (current == null) {
            throw new IllegalStateException("the stream is not attached to a channel yet");
        }
        return current;
    }

    private @Nullable Token next() {
        Token token = elements.next();
        if (token == null && guard != null) {
            guard.update();
        }
        return token;
    }

    private void read(boolean on) {
        context().channel().config().setAutoRead(on);
    }

    // The following methods handle netty channel events.

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        this.context = context;
        guard = ConnectionBufferLimiter.install(context.channel(), limits.buffers());
        WebSocketMessageAssembler messages = context.pipeline().get(WebSocketMessageAssembler.class);
        guard.measure(() -> elements.bufferedBytes() + (messages == null ? 0 : messages.bufferedBytes()));
        context.channel().config().setWriteBufferWaterMark(limits.waterMark());
        stream.connected();
        if (!endpoint.add(stream)) {
            context.close();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        input.markReceived();
        if (message instanceof TextWebSocketFrame text) {
            elements.append(text.content());
            input.drain();
            return;
        }
        ReferenceCountUtil.release(message);
        if (message instanceof CloseWebSocketFrame) {
            close();
        }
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
        elements.discard();
        output.release();
        input.stop();
        endpoint.remove(stream);
        try {
            stream.disconnected();
        } finally {
            ticket.release();
            context.fireChannelInactive();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException || cause instanceof DecoderException) {
            LOG.debug("connection lost: peer={} why={}", client.peer(), cause.getMessage());
            context.close();
        } else {
            stream.failed(cause);
        }
    }

    // The following methods send output.

    /** Sends the stream header. Nothing may precede {@code <open}, because some clients match the raw text. */
    @Override
    public void open(ServerHeader header, @Nullable List<Element> features) {
        output.xml("<open" + FRAMING + StreamLevelXmlBuilder.attributes(header) + "/>");
        if (features != null) {
            output.xml(StreamLevelXmlBuilder.standalone(StreamLevelXmlBuilder.features(features)));
        }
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
            endpoint.counters().count(Event.SLOW_PEER_DROPPED);
            LOG.debug("disconnecting a peer that does not read its output: peer={}", client.peer());
            abort();
        }
    }

    @Override
    public void flush() {
        output.flushBatch();
    }

    /**
     * Sends a WebSocket ping, which every browser answers automatically. A whitespace keepalive is not allowed on a
     * WebSocket (RFC 7395 3.8).
     */
    @Override
    public void keepAlive() {
        output.flushBatch();
        context().writeAndFlush(new PingWebSocketFrame());
    }

    /**
     * Closes the server's stream. A redirection is sent as an attribute of {@code <close/>} instead of as a stream
     * error (RFC 7395 3.6.1).
     */
    @Override
    public void end(@Nullable StreamError error) {
        input.readUntilClosed();
        String host = error == null ? null : error.host();
        if (host != null) {
            output.xml(XmlWriter.text(
                    Element.of("close", WebSocketFrameParser.FRAMING)
                            .attribute("see-other-uri", client.redirectUrl("ws", host, PATH))
                            .build(),
                    ""));
        } else {
            if (error != null) {
                output.xml(StreamLevelXmlBuilder.standalone(StreamLevelXmlBuilder.error(error)));
            }
            output.xml(CLOSE);
        }
        output.flushBatch();
    }

    @Override
    public void close() {
        output.writeBatch();
        context()
                .writeAndFlush(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE))
                .addListener(ChannelFutureListener.CLOSE);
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

    // The following methods report the transport's state and control its input.

    @Override
    public EventLoop loop() {
        return context().channel().eventLoop();
    }

    @Override
    public ConnectionPeer peer() {
        return client.peer();
    }

    @Override
    public TransportSecurity security() {
        return client;
    }

    @Override
    public boolean writable() {
        return context().channel().isWritable();
    }

    @Override
    public boolean receivedSinceLastCheck() {
        return input.receivedSinceLastCheck();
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
        onAuthenticated.run();
        elements.withLimits(limits.afterAuthentication());
    }

    @Override
    public void restart() {
        elements.restart();
    }

    @Override
    public CompletionStage<Void> moveTo(EventLoop target) {
        output.flushBatch();
        return ChannelEventLoopMover.of(context().channel(), target);
    }
}
