package org.trestle.net.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpContentCompressor;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshaker13;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.trestle.net.buffer.ConnectionBufferLimiter;

/** Upgrades an HTTP connection to a WebSocket (RFC 6455 4.2). */
final class WebSockets {
    private static final String VERSION = "13";

    private WebSockets() {}

    /** Returns the error response if the upgrade request is invalid, and null otherwise. */
    static @Nullable HttpRouteResponse refusal(HttpRequest request, HttpRoute.WebSocket socket) {
        if (!request.method().equals("GET")
                || !"websocket".equalsIgnoreCase(request.header(HttpHeaderNames.UPGRADE))
                || !request.headers().containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true)
                || request.header(HttpHeaderNames.SEC_WEBSOCKET_KEY) == null) {
            return HttpRouteResponse.refusal(
                    HttpResponseStatus.BAD_REQUEST,
                    "a WebSocket handshake must be a GET with the headers Upgrade: websocket, Connection: Upgrade"
                            + " and Sec-WebSocket-Key (RFC 6455)");
        }
        if (!VERSION.equals(request.header(HttpHeaderNames.SEC_WEBSOCKET_VERSION))) {
            return HttpRouteResponse.refusal(
                            HttpResponseStatus.UPGRADE_REQUIRED, "only WebSocket version 13 is supported")
                    .with(HttpHeaderNames.SEC_WEBSOCKET_VERSION, VERSION);
        }
        String offered = String.join(",", request.headers().getAll(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL));
        boolean offersSubprotocol = Arrays.stream(offered.split(","))
                .anyMatch(protocol -> protocol.trim().equals(socket.subprotocol()));
        return offersSubprotocol
                ? null
                : HttpRouteResponse.refusal(
                        HttpResponseStatus.BAD_REQUEST,
                        "only the subprotocol \"" + socket.subprotocol()
                                + "\" is supported (header Sec-WebSocket-Protocol)");
    }

    /**
     * Completes the handshake and replaces the HTTP handlers with {@code frames}, which receives whole messages, close
     * frames and pongs.
     */
    static void open(
            ChannelHandlerContext context,
            HttpConnection http,
            PartialHttpRequest opening,
            HttpRoute.WebSocket socket,
            ChannelHandler frames) {
        ChannelPipeline pipeline = context.pipeline();
        DefaultFullHttpRequest request = new DefaultFullHttpRequest(
                opening.version(), opening.method(), opening.head().uri(), Unpooled.EMPTY_BUFFER);
        request.headers().set(opening.head().headers());
        // Replace the Sec-WebSocket-Protocol header with the selected subprotocol. Netty's handshaker reads only the
        // first occurrence of this header, but the client may have offered the subprotocol in a later one.
        request.headers().set(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, socket.subprotocol());
        if (pipeline.get(HttpContentCompressor.class) != null) {
            pipeline.remove(HttpContentCompressor.class);
        }
        new WebSocketServerHandshaker13(
                        "", socket.subprotocol(), UpgradedWebSocketConnection.limits(socket.maxUnauthenticatedBytes()))
                .handshake(context.channel(), request, null, context.newPromise());
        request.release();
        ConnectionBufferLimiter guard = ConnectionBufferLimiter.of(context.channel());
        WebSocket13FrameDecoder decoder = pipeline.get(WebSocket13FrameDecoder.class);
        if (decoder != null) {
            guard.watch(decoder);
        }
        WebSocketMessageAssembler messages = new WebSocketMessageAssembler(socket.maxUnauthenticatedBytes());
        guard.measure(messages::bufferedBytes);
        pipeline.addLast(messages, frames);
        pipeline.remove(http);
    }
}
