package org.trestle.xmpp.stream;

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
import org.trestle.net.http.WebSocketMessages;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stream.StreamCounters.Event;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Token;
import org.trestle.xmpp.xml.XmlWriter;

/** Transports a stream over a WebSocket, with one XML document per message (RFC 7395). */
final class WebSocketStream extends ChannelInboundHandlerAdapter implements Carrier {
    private static final Logger LOG = LoggerFactory.getLogger(WebSocketStream.class);
    private static final String FRAMING = " xmlns='" + FramedElements.FRAMING + "'";

    /** Some clients compare this element character by character. */
    private static final String CLOSE = "<close xmlns=\"" + FramedElements.FRAMING + "\" />";

    private final WebClient client;
    private final StreamLimits limits;
    private final Entrance entrance;
    private final Admission.Ticket ticket;
    private final Runnable known;
    private final CarriedStream stream;
    private final FramedElements elements;
    private final Inflow inflow;
    private final Output output = new Output(this::context, true);

    private @Nullable ChannelHandlerContext context;
    private @Nullable BufferGuard guard;

    /** @param known called when the client has authenticated */
    WebSocketStream(
            WebClient client,
            StreamLimits limits,
            Entrance entrance,
            Admission.Ticket ticket,
            Runnable known,
            Function<CarriedStream, Protocol> protocol) {
        this.client = client;
        this.limits = limits;
        this.entrance = entrance;
        this.ticket = ticket;
        this.known = known;
        this.stream = new CarriedStream(this, limits, entrance.counters(), protocol);
        this.elements = new FramedElements(limits.beforeAuthentication());
        this.inflow = new Inflow(this::next, stream::take, this::read);
    }

    CarriedStream stream() {
        return stream;
    }

    private ChannelHandlerContext context() {
        ChannelHandlerContext there = context;
        if (there == null) {
            throw new IllegalStateException("the stream is not attached to a channel yet");
        }
        return there;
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

    // Channel events.

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        this.context = context;
        guard = BufferGuard.install(context.channel(), limits.buffers());
        WebSocketMessages messages = context.pipeline().get(WebSocketMessages.class);
        guard.measure(() -> elements.bufferedBytes() + (messages == null ? 0 : messages.bufferedBytes()));
        context.channel().config().setWriteBufferWaterMark(StreamServer.waterMark(limits));
        stream.connected();
        if (!entrance.add(stream)) {
            context.close();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        inflow.came();
        if (message instanceof TextWebSocketFrame text) {
            elements.append(text.content());
            inflow.drain();
            return;
        }
        ReferenceCountUtil.release(message);
        if (message instanceof CloseWebSocketFrame) {
            close();
        }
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
        elements.discard();
        output.over();
        inflow.over();
        entrance.remove(stream);
        try {
            stream.disconnected();
        } finally {
            ticket.giveBack();
            context.fireChannelInactive();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException || cause instanceof DecoderException) {
            LOG.debug("connection lost: peer={} why={}", client.address(), cause.getMessage());
            context.close();
        } else {
            stream.failed(cause);
        }
    }

    // Output.

    /** Nothing may precede {@code <open}, because some clients match the raw text. */
    @Override
    public void open(OwnHeader header, @Nullable List<Element> features) {
        output.xml("<open" + FRAMING + StreamText.attributes(header) + "/>");
        if (features != null) {
            output.xml(StreamText.alone(StreamText.features(features)));
        }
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
            entrance.counters().count(Event.SLOW_PEER_DROPPED);
            LOG.debug("disconnecting a peer that does not read its output: peer={}", client.address());
            abort();
        }
    }

    @Override
    public void flush() {
        output.flushGathered();
    }

    /** Sends a ping, which every browser answers automatically, because whitespace is not a valid frame (RFC 7395 3.8). */
    @Override
    public void keepAlive() {
        output.flushGathered();
        context().writeAndFlush(new PingWebSocketFrame());
    }

    /** A redirection is sent as an attribute of {@code <close/>} instead of as a stream error (RFC 7395 3.6.1). */
    @Override
    public void end(@Nullable StreamError error) {
        inflow.untilTheEnd();
        String host = error == null ? null : error.host();
        if (host != null) {
            output.xml(XmlWriter.text(
                    Element.of("close", FramedElements.FRAMING)
                            .attribute("see-other-uri", client.elsewhere("ws", host, WebStreams.WEB_SOCKET))
                            .build(),
                    ""));
        } else {
            if (error != null) {
                output.xml(StreamText.alone(StreamText.error(error)));
            }
            output.xml(CLOSE);
        }
        output.flushGathered();
    }

    @Override
    public void close() {
        output.writeGathered();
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
    public void watchBuffers(BufferWatch watch) {
        output.watchBuffers(watch);
    }

    // State and flow control.

    @Override
    public EventLoop loop() {
        return context().channel().eventLoop();
    }

    @Override
    public InetSocketAddress peer() {
        return client.address();
    }

    @Override
    public Security security() {
        return client;
    }

    @Override
    public boolean writable() {
        return context().channel().isWritable();
    }

    @Override
    public boolean heard() {
        return inflow.heard();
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
        known.run();
        elements.withLimits(limits.afterAuthentication());
    }

    @Override
    public void restart() {
        elements.restart();
    }

    @Override
    public CompletionStage<Void> moveTo(EventLoop target) {
        output.flushGathered();
        return Relocation.of(context().channel(), target);
    }
}
