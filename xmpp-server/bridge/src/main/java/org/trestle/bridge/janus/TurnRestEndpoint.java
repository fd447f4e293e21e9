package org.trestle.bridge.janus;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Answers Janus's requests for TURN credentials on a loopback port. Each request must contain the random ID of a peer
 * connection. Other local processes do not know these IDs, so they cannot obtain credentials.
 */
final class TurnRestEndpoint extends ChannelInitializer<Channel> {
    private static final int MAX_CONNECTIONS = 256;
    private static final Duration CONNECTION_TIMEOUT = Duration.ofSeconds(2);

    private final JanusTurnCredentials credentials;
    private int connections;

    private TurnRestEndpoint(JanusTurnCredentials credentials) {
        this.credentials = credentials;
    }

    /** Listens until the event loop stops, and returns the URL. Must not be called on the event loop. */
    static String listen(EventLoop loop, JanusTurnCredentials credentials) throws IOException {
        ChannelFuture bound = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childHandler(new TurnRestEndpoint(credentials))
                .bind("127.0.0.1", 0)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw new IOException("cannot listen on 127.0.0.1: " + bound.cause().getMessage());
        }
        return "http://127.0.0.1:" + ((InetSocketAddress) bound.channel().localAddress()).getPort() + "/";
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
        List<String> names = new QueryStringDecoder(request.uri()).parameters().get("username");
        String answer = names == null ? null : credentials.answer(names.get(0));
        FullHttpResponse response = new DefaultFullHttpResponse(
                HttpVersion.HTTP_1_1,
                answer == null ? HttpResponseStatus.NOT_FOUND : HttpResponseStatus.OK,
                Unpooled.copiedBuffer(answer == null ? "{}" : answer, StandardCharsets.UTF_8));
        response.headers()
                .set(HttpHeaderNames.CONTENT_TYPE, HttpHeaderValues.APPLICATION_JSON)
                .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE)
                .setInt(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes());
        return response;
    }
}
