package org.trestle.bridge.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Answers one small HTTP request per connection, without TLS. Confined to one event loop. */
public final class PlainHttpEndpoint extends ChannelInitializer<Channel> {
    public static final String JSON = "application/json";

    private static final int MAX_CONNECTIONS = 256;
    private static final Duration CONNECTION_TIMEOUT = Duration.ofSeconds(2);

    public record Response(HttpResponseStatus status, String contentType, String body) {}

    private final Function<QueryStringDecoder, Response> handler;
    private int connections;

    /** @param handler answers the request for a URL, and must not block */
    public PlainHttpEndpoint(Function<QueryStringDecoder, Response> handler) {
        this.handler = handler;
    }

    @Override
    protected void initChannel(Channel channel) {
        channel.closeFuture().addListener(closed -> connections--);
        if (++connections > MAX_CONNECTIONS) {
            channel.close();
            return;
        }
        Runnable close = channel::close;
        channel.eventLoop().schedule(close, CONNECTION_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        channel.pipeline().addLast(new HttpServerCodec(), new SimpleChannelInboundHandler<Object>() {
            @Override
            protected void channelRead0(ChannelHandlerContext context, Object message) {
                if (message instanceof HttpRequest request) {
                    context.writeAndFlush(respond(request)).addListener(ChannelFutureListener.CLOSE);
                }
            }

            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable malformed) {
                context.close();
            }
        });
    }

    private FullHttpResponse respond(HttpRequest request) {
        Response answer = handler.apply(new QueryStringDecoder(request.uri()));
        FullHttpResponse response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1, answer.status(), Unpooled.copiedBuffer(answer.body(), StandardCharsets.UTF_8));
        response.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, answer.contentType())
                .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE)
                .setInt(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes());
        return response;
    }
}
