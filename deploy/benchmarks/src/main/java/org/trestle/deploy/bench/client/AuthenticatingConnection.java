package org.trestle.deploy.bench.client;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One client connection. It negotiates TLS and SCRAM-SHA-1 or FAST, and then passes all elements to its listener. */
final class AuthenticatingConnection extends ChannelInboundHandlerAdapter {
    /** Receives the events of the connection, on the event loop. */
    interface Listener {
        void authenticated();

        /** Returns the request that resumes the client's session, or an empty string if it has none. */
        String resumeRequest();

        void received(String element);

        /** Reports the end of the connection. No further events follow. */
        void closed(String reason);
    }

    private enum Step {
        UPGRADE,
        STARTTLS,
        SASL,
        RESTART,
        AUTHENTICATED,
        CLOSED
    }

    private static final String FRAMING = "urn:ietf:params:xml:ns:xmpp-framing";
    private static final String SASL = "urn:ietf:params:xml:ns:xmpp-sasl";
    private static final int MAX_FRAME_BYTES = 1 << 20;

    private final LoadGenerator generator;
    private final ClientEndpoint endpoint;
    private final ScramClient scram;
    private final @Nullable FastCredentials fast;
    private final int clientNumber;
    private final Listener listener;
    private final ElementFramer framer = new ElementFramer();
    private final Consumer<String> elements = this::handle;
    private final Channel channel;
    private Step step;
    private boolean flushScheduled;
    private String httpResponse = "";

    /** @param fast the client's token, or null if it uses neither SASL2 nor FAST */
    AuthenticatingConnection(
            LoadGenerator generator,
            Channel channel,
            ClientEndpoint endpoint,
            int clientNumber,
            String user,
            @Nullable FastCredentials fast,
            Listener listener) {
        this.clientNumber = clientNumber;
        this.fast = fast;
        this.generator = generator;
        this.channel = channel;
        this.endpoint = endpoint;
        this.scram = new ScramClient(user, generator.saltedPasswords());
        this.listener = listener;
        this.step = switch (endpoint.transport()) {
            case PLAIN -> Step.SASL;
            case TLS -> Step.STARTTLS;
            case WEB_SOCKET -> Step.UPGRADE;
        };
    }

    /** Starts the negotiation on the connected channel. */
    void start() {
        channel.pipeline().addLast(this);
        if (endpoint.webSocket()) {
            channel.pipeline().addFirst(generator.newTlsHandler(channel, endpoint, clientNumber));
            String request = "GET /xmpp-websocket HTTP/1.1\r\nHost: " + endpoint.domain()
                    + "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
                    + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: xmpp\r\n\r\n";
            channel.writeAndFlush(ByteBufUtil.writeAscii(channel.alloc(), request));
        } else {
            openStream();
        }
    }

    /** Queues one element until the next {@link #flush}. */
    void write(String element) {
        ByteBuf bytes = ByteBufUtil.writeAscii(channel.alloc(), element);
        channel.write(endpoint.webSocket() ? new TextWebSocketFrame(bytes) : bytes, channel.voidPromise());
    }

    void flush() {
        channel.flush();
    }

    /** Flushes once for all that is written in this iteration of the event loop. */
    void flushSoon() {
        if (!flushScheduled) {
            flushScheduled = true;
            channel.eventLoop().execute(() -> {
                flushScheduled = false;
                flush();
            });
        }
    }

    void send(String element) {
        write(element);
        flush();
    }

    /** Ends the stream. The connection closes when the server has ended its stream too. */
    void endStream() {
        send(endpoint.webSocket() ? "<close xmlns='" + FRAMING + "'/>" : "</stream:stream>");
    }

    void close(String reason) {
        if (step != Step.CLOSED) {
            step = Step.CLOSED;
            channel.close();
            listener.closed(reason);
        }
    }

    private void openStream() {
        String attributes = " version='1.0' to='" + endpoint.domain() + "'";
        write(
                endpoint.webSocket()
                        ? "<open xmlns='" + FRAMING + "'" + attributes + "/>"
                        : "<?xml version='1.0'?><stream:stream xmlns='jabber:client'"
                                + " xmlns:stream='http://etherx.jabber.org/streams'" + attributes + ">");
        if (step == Step.SASL && fast != null && fast.hasToken()) {
            // A client with a token knows the features, and does not wait for them.
            write(fast.authenticateWithToken(listener.resumeRequest()));
        }
        flush();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        try {
            if (message instanceof PingWebSocketFrame ping) {
                channel.writeAndFlush(new PongWebSocketFrame(ping.content().retain()));
            } else if (message instanceof CloseWebSocketFrame) {
                close("the server closed the WebSocket");
            } else if (message instanceof WebSocketFrame frame) {
                framer.feed(frame.content(), elements);
            } else if (step == Step.UPGRADE) {
                readUpgrade((ByteBuf) message);
            } else {
                framer.feed((ByteBuf) message, elements);
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    /**
     * Flushes the output, such as XEP-0198 acknowledgements, that was queued while the input of this read was handled.
     */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        flush();
    }

    private void readUpgrade(ByteBuf input) {
        httpResponse = httpResponse.concat(input.toString(StandardCharsets.ISO_8859_1));
        if (!httpResponse.contains("\r\n\r\n")) {
            return;
        }
        if (!httpResponse.startsWith("HTTP/1.1 101 ")) {
            close(httpResponse);
            return;
        }
        httpResponse = "";
        String name = channel.pipeline().context(this).name();
        channel.pipeline()
                .addBefore(name, null, new WebSocket13FrameEncoder(true))
                .addBefore(name, null, new WebSocket13FrameDecoder(false, false, MAX_FRAME_BYTES));
        step = Step.SASL;
        openStream();
    }

    private void handle(String element) {
        if (element.startsWith("<stream:error")
                || element.startsWith("</stream:stream")
                || element.startsWith("<close")
                || element.startsWith("<failure")) {
            close(element);
        } else if (step == Step.AUTHENTICATED) {
            listener.received(element);
        } else if (step != Step.CLOSED) {
            negotiate(element);
        }
    }

    private void negotiate(String element) {
        if (element.startsWith("<stream:features") || element.startsWith("<features")) {
            switch (step) {
                case STARTTLS -> send("<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>");
                case SASL -> {
                    if (fast == null || !fast.hasToken()) {
                        send(fast == null ? scram.auth() : fast.authenticateWithPassword(scram));
                    }
                }
                default -> {
                    step = Step.AUTHENTICATED;
                    listener.authenticated();
                }
            }
        } else if (element.startsWith("<proceed")) {
            channel.pipeline().addFirst(generator.newTlsHandler(channel, endpoint, clientNumber));
            step = Step.SASL;
            openStream();
        } else if (element.startsWith("<challenge")) {
            try {
                String response = scram.response(element);
                send(fast == null ? response : response.replace(SASL, FastCredentials.SASL2));
            } catch (IOException failed) {
                close(failed.toString());
            }
        } else if (element.startsWith("<success")) {
            succeeded(element);
        }
    }

    private void succeeded(String success) {
        step = Step.RESTART;
        if (fast == null) {
            openStream();
            return;
        }
        fast.storeToken(success);
        int result = Math.max(success.indexOf("<resumed "), success.indexOf("<failed "));
        if (result >= 0) {
            step = Step.AUTHENTICATED;
            listener.received(success.substring(result));
        } else if (!fast.hasToken()) {
            generator.fail("the server issued no FAST token: " + XmlTextSearch.excerpt(success));
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        close("the server closed the connection");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        close(cause.toString());
    }
}
