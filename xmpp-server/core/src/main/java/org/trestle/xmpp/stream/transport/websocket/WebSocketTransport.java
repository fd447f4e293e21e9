package org.trestle.xmpp.stream.transport.websocket;

import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.util.ReferenceCountUtil;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.http.WebSocketMessageAssembler;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Token;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.xmpp.stream.PerPortStreamRegistry;
import org.trestle.xmpp.stream.ServerHeader;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamLevelXmlBuilder;
import org.trestle.xmpp.stream.StreamLifecycleHandler;
import org.trestle.xmpp.stream.StreamLimits;
import org.trestle.xmpp.stream.StreamProtocolHandler;
import org.trestle.xmpp.stream.TransportSecurity;
import org.trestle.xmpp.stream.transport.ChannelStreamTransport;
import org.trestle.xmpp.stream.transport.HttpTransportSecurity;

/** Transports a stream over a WebSocket, with one XML document per message (RFC 7395). */
public final class WebSocketTransport extends ChannelStreamTransport {
    /** The path of the WebSocket endpoint. */
    public static final String PATH = "/xmpp-websocket";

    private static final String FRAMING = " xmlns='" + WebSocketFrameParser.FRAMING + "'";

    /** The closing element, in exactly the form that some clients compare character by character. */
    private static final String CLOSE = "<close xmlns=\"" + WebSocketFrameParser.FRAMING + "\" />";

    private final HttpTransportSecurity client;
    private final PerPortStreamRegistry endpoint;
    private final Runnable onAuthenticated;
    private final StreamLifecycleHandler stream;
    private final WebSocketFrameParser elements;

    /** @param onAuthenticated called when the client has authenticated */
    public WebSocketTransport(
            HttpTransportSecurity client,
            StreamLimits limits,
            PerPortStreamRegistry endpoint,
            ListenerConnectionLimiter.Ticket ticket,
            Runnable onAuthenticated,
            Function<StreamLifecycleHandler, StreamProtocolHandler> protocol) {
        super(limits, endpoint.counters(), ticket, true);
        this.client = client;
        this.endpoint = endpoint;
        this.onAuthenticated = onAuthenticated;
        this.stream = new StreamLifecycleHandler(this, limits, endpoint.counters(), protocol);
        this.elements = new WebSocketFrameParser(limits.beforeAuthentication());
    }

    @Override
    public StreamLifecycleHandler stream() {
        return stream;
    }

    @Override
    protected @Nullable Token nextToken() {
        return elements.next();
    }

    @Override
    protected long unparsedBytes() {
        return elements.bufferedBytes();
    }

    @Override
    protected boolean hasUnparsedInput() {
        return elements.hasFrames();
    }

    @Override
    protected void releaseInput() {
        elements.discard();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        WebSocketMessageAssembler messages = context.pipeline().get(WebSocketMessageAssembler.class);
        attach(context, () -> elements.bufferedBytes() + (messages == null ? 0 : messages.bufferedBytes()));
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
    public void channelInactive(ChannelHandlerContext context) {
        endpoint.remove(stream);
        try {
            super.channelInactive(context);
        } finally {

            context.fireChannelInactive();
        }
    }

    /** Sends the stream header. Nothing may precede {@code <open}, because some clients match the raw text. */
    @Override
    public void open(ServerHeader header, @Nullable List<Element> features) {
        output.xml("<open" + FRAMING + StreamLevelXmlBuilder.attributes(header) + "/>");
        if (features != null) {
            output.xml(StreamLevelXmlBuilder.standalone(StreamLevelXmlBuilder.features(features)));
        }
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
    public ConnectionPeer peer() {
        return client.peer();
    }

    @Override
    public TransportSecurity security() {
        return client;
    }

    @Override
    public void authenticated() {
        super.authenticated();
        onAuthenticated.run();
        elements.withLimits(limits.afterAuthentication());
    }

    @Override
    public void restart() {
        elements.restart();
    }
}
