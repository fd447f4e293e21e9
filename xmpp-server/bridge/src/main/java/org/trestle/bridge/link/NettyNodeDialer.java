package org.trestle.bridge.link;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;

/** Connects to nodes over TCP, and verifies their certificates. Confined to one event loop, which must use NIO. */
public final class NettyNodeDialer implements NodeDialer {
    private final EventLoop loop;
    private final Executor resolver;
    private final KnownNodes nodes;

    /** @param resolver runs the name lookups and the TLS setup, which block */
    public NettyNodeDialer(EventLoop loop, Executor resolver, KnownNodes nodes) {
        this.loop = loop;
        this.resolver = resolver;
        this.nodes = nodes;
    }

    @Override
    public NodeSocket connect(NodeAddress node, Port port, String domain, NodeSocket.Listener listener) {
        ChannelSocket socket = new ChannelSocket(port, listener);
        List<String> fingerprints = nodes.fingerprints();
        try {
            resolver.execute(() -> loop.execute(prepare(socket, node, domain, fingerprints)));
        } catch (RejectedExecutionException busy) {
            loop.execute(() -> listener.closed("too many name lookups are pending", false));
        }
        return socket;
    }

    /** Does the blocking part of a connection attempt, and returns the rest. */
    private static Runnable prepare(ChannelSocket socket, NodeAddress node, String domain, List<String> fingerprints) {
        try {
            InetAddress address = InetAddress.getByName(node.host());
            // A component's handshake does not reveal its secret, but a client's login does.
            SSLEngine tls = socket.port == Port.COMPONENT && address.isLoopbackAddress()
                    ? null
                    : NodeCertificateVerifier.engine(node, domain, fingerprints);
            return () -> socket.open(address, node.port(), tls);
        } catch (UnknownHostException unknown) {
            return () -> socket.listener.closed("the name " + node.host() + " does not resolve", false);
        } catch (GeneralSecurityException unusable) {
            return () -> socket.listener.closed("cannot initialize TLS: " + unusable.getMessage(), true);
        }
    }

    private final class ChannelSocket extends SimpleChannelInboundHandler<ByteBuf> implements NodeSocket {
        final Port port;
        final NodeSocket.Listener listener;
        private @Nullable Channel channel;
        private @Nullable SSLEngine tls;
        private boolean closed;

        ChannelSocket(Port port, NodeSocket.Listener listener) {
            this.port = port;
            this.listener = listener;
        }

        void open(InetAddress address, int number, @Nullable SSLEngine engine) {
            if (closed) {
                return;
            }
            tls = engine;
            ChannelFuture connecting = new Bootstrap()
                    .group(loop)
                    .channel(NioSocketChannel.class)
                    .option(ChannelOption.TCP_NODELAY, true)
                    .handler(new ChannelInitializer<Channel>() {
                        @Override
                        protected void initChannel(Channel created) {
                            if (engine != null && port == Port.COMPONENT) {
                                created.pipeline().addLast(new SslHandler(engine));
                            }
                            created.pipeline().addLast(batchingFlushes(), ChannelSocket.this);
                        }
                    })
                    .connect(address, number);
            channel = connecting.channel();
            connecting.addListener(result -> {
                if (!result.isSuccess()) {
                    listener.closed(FailureCauses.describe(result.cause()), false);
                }
            });
        }

        @Override
        public void write(byte[] bytes) {
            if (channel != null && !closed) {
                channel.writeAndFlush(Unpooled.wrappedBuffer(bytes), channel.voidPromise());
            }
        }

        @Override
        public void startTls() {
            Objects.requireNonNull(channel).pipeline().addFirst(new SslHandler(Objects.requireNonNull(tls)));
        }

        @Override
        public void reading(boolean on) {
            if (channel != null) {
                channel.config().setAutoRead(on);
            }
        }

        @Override
        public void close() {
            closed = true;
            if (channel != null) {
                channel.close();
            }
        }

        @Override
        public void abort() {
            if (channel != null && channel.isActive()) {
                channel.config().setOption(ChannelOption.SO_LINGER, 0);
            }
            close();
        }

        @Override
        public void channelActive(ChannelHandlerContext context) {
            listener.connected();
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            listener.received(bytes);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            listener.closed("the connection was closed", false);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            Throwable reason = cause.getCause() instanceof SSLException refusal ? refusal : cause;
            listener.closed(FailureCauses.describe(reason), reason instanceof SSLException);
        }
    }

    /** Returns a handler that turns the writes of one event loop iteration into one system call. */
    public static FlushConsolidationHandler batchingFlushes() {
        return new FlushConsolidationHandler(FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, true);
    }
}
