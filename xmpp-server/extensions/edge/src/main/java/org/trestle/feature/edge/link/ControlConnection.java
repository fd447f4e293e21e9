package org.trestle.feature.edge.link;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.time.Duration;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.OutboundGate;
import org.trestle.edge.protocol.ControlCodec;
import org.trestle.edge.protocol.ControlMessage;
import org.trestle.feature.edge.EdgeRecord;

/**
 * One connection attempt, and the resulting connection, for a node's control link to an edge proxy. It passes received
 * messages to its listener, and reports its end exactly once. Confined to its event loop.
 */
final class ControlConnection extends SimpleChannelInboundHandler<ControlMessage> {
    static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The maximum number of bytes that may wait to be written to the edge. An edge that reads too slowly to stay below
     * it is disconnected.
     */
    private static final int MAX_UNREAD_BYTES = 2 * ControlCodec.MAX_NODE_FRAME_BYTES;

    private final Consumer<ControlMessage> onMessage;
    private final Consumer<LinkFailure> onEnd;
    private @Nullable Channel channel;
    private boolean ended;

    ControlConnection(Consumer<ControlMessage> onMessage, Consumer<LinkFailure> onEnd) {
        this.onMessage = onMessage;
        this.onEnd = onEnd;
    }

    static Bootstrap bootstrap(EventLoopGroup loops) {
        return new Bootstrap()
                .group(loops)
                .channel(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) CONNECT_TIMEOUT.toMillis())
                .option(ChannelOption.TCP_NODELAY, true);
    }

    /** Connects to the edge proxy and sends {@code greeting} as the first message. */
    void open(EventLoop loop, EdgeRecord edge, ControlMessage greeting) {
        if (OutboundGate.isClosed()) {
            end(new LinkFailure(LinkFailure.Kind.TRIAL, "is not opened: " + OutboundGate.REFUSAL));
            return;
        }
        ChannelFuture connecting = bootstrap(loop)
                .option(
                        ChannelOption.WRITE_BUFFER_WATER_MARK,
                        new WriteBufferWaterMark(MAX_UNREAD_BYTES, MAX_UNREAD_BYTES))
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel created) throws SSLException {
                        created.pipeline()
                                .addLast(
                                        edge.clusterIdentity()
                                                .clientContext(edge.fingerprint())
                                                .newHandler(created.alloc()),
                                        new ControlCodec(ControlCodec.MAX_EDGE_FRAME_BYTES),
                                        ControlConnection.this);
                    }
                })
                .connect(edge.address());
        channel = connecting.channel();
        connecting.addListener(connected -> {
            if (connected.isSuccess()) {
                send(greeting);
            } else {
                end(LinkFailure.of(connected.cause()));
            }
        });
    }

    void send(ControlMessage message) {
        if (channel == null || ended) {
            return;
        }
        if (channel.isWritable()) {
            channel.writeAndFlush(message);
        } else {
            end(LinkFailure.SILENT);
        }
    }

    /** Closes the connection and reports the reason, unless it has already ended. */
    void end(LinkFailure reason) {
        if (!ended) {
            close();
            onEnd.accept(reason);
        }
    }

    /** Closes the connection without notifying the listener. */
    void close() {
        ended = true;
        if (channel != null && channel.isRegistered()) {
            channel.close();
        }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ControlMessage message) {
        if (message instanceof ControlMessage.Refused refused) {
            end(LinkFailure.rejected(refused.reason()));
        } else if (!ended) {
            onMessage.accept(message);
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
            end(LinkFailure.of(handshake.cause()));
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        end(LinkFailure.CLOSED);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        end(LinkFailure.of(cause));
    }
}
