package org.trestle.bridge.janus.api;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolConfig;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolHandler;
import io.netty.handler.codec.http.websocketx.WebSocketClientProtocolHandler.ClientHandshakeStateEvent;
import io.netty.handler.codec.http.websocketx.WebSocketFrameAggregator;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Carries a {@link JanusSession} over a WebSocket. The session and the connection end together. */
public final class JanusSocket extends SimpleChannelInboundHandler<TextWebSocketFrame> {
    private static final int MAX_MESSAGE_BYTES = 1 << 20;

    private final JanusSession session;
    private final CompletableFuture<Void> upgraded;

    private JanusSocket(JanusSession session, CompletableFuture<Void> upgraded) {
        this.session = session;
        this.upgraded = upgraded;
    }

    /** Connects and opens a session. The stage completes on the event loop. */
    public static CompletionStage<JanusSession> connect(EventLoop loop, InetSocketAddress address, String secret) {
        CompletableFuture<Void> upgraded = new CompletableFuture<>();
        CompletableFuture<JanusSession> created = new CompletableFuture<>();
        WebSocketClientProtocolConfig protocol = WebSocketClientProtocolConfig.newBuilder()
                .webSocketUri("ws://" + address.getAddress().getHostAddress() + ":" + address.getPort() + "/")
                .subprotocol("janus-protocol")
                .maxFramePayloadLength(MAX_MESSAGE_BYTES)
                .build();
        ChannelFuture connected = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        JanusSession session = new JanusSession(
                                text -> channel.writeAndFlush(new TextWebSocketFrame(text), channel.voidPromise()),
                                loop,
                                secret);
                        session.closed().thenRun(channel::close);
                        channel.pipeline()
                                .addLast(
                                        new HttpClientCodec(),
                                        new HttpObjectAggregator(MAX_MESSAGE_BYTES),
                                        new WebSocketClientProtocolHandler(protocol),
                                        new WebSocketFrameAggregator(MAX_MESSAGE_BYTES),
                                        new JanusSocket(session, upgraded));
                        created.complete(session);
                    }
                })
                .connect(address);
        connected.addListener(done -> {
            if (!done.isSuccess()) {
                upgraded.completeExceptionally(done.cause());
            }
        });
        return upgraded.thenCompose(done -> created).thenCompose(JanusSession::open);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ClientHandshakeStateEvent.HANDSHAKE_COMPLETE) {
            upgraded.complete(null);
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, TextWebSocketFrame frame) {
        session.receive(frame.text());
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        fail("its control connection was closed");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        fail("its control connection failed: " + cause);
    }

    private void fail(String reason) {
        upgraded.completeExceptionally(new IOException(reason));
        session.close(reason);
    }
}
