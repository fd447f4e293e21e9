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
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.SystemTimers;

/** Connects to nodes over TCP, and verifies their certificates. Confined to one event loop, which must use NIO. */
public final class NettyNodeDialer implements NodeDialer {
    private final EventLoop loop;
    private final Executor resolver;
    private final NodeTrustPolicy componentTrust;
    private final NodeTrustPolicy clientTrust;
    private final SrvNodeFinder finder;

    /** @param resolver runs the name lookups and the TLS setup, which block */
    public NettyNodeDialer(EventLoop loop, Executor resolver, KnownNodes nodes) {
        this.loop = loop;
        this.resolver = resolver;
        finder = new SrvNodeFinder(nodes, new SystemTimers(loop), resolver);
        componentTrust = new NodeTrustPolicy(nodes, Port.COMPONENT);
        clientTrust = new NodeTrustPolicy(nodes, Port.CLIENT);
    }

    @Override
    public NodeSocket connect(NodeAddress node, Port port, String domain, NodeSocket.Listener listener) {
        ChannelSocket socket = new ChannelSocket(node, port, domain, listener);
        try {
            resolver.execute(() -> loop.execute(prepare(socket)));
        } catch (RejectedExecutionException busy) {
            loop.execute(() -> listener.closed("too many name lookups are pending", false));
        }
        return socket;
    }

    /** Does the blocking part of a connection attempt, and returns the rest. */
    private static Runnable prepare(ChannelSocket socket) {
        NodeAddress node = socket.node;
        try {
            InetAddress address = InetAddress.getByName(node.host());
            // A component's handshake does not reveal its secret, but a client's login does.
            SSLEngine tls = socket.port == Port.COMPONENT && socket.isTrustedAddress && address.isLoopbackAddress()
                    ? null
                    : socket.verifier.engine(node.port());
            return () -> socket.open(address, node.port(), tls);
        } catch (UnknownHostException unknown) {
            return () -> socket.listener.closed("the name " + node.host() + " does not resolve", false);
        } catch (GeneralSecurityException unusable) {
            return () -> socket.listener.closed("cannot initialize TLS: " + unusable.getMessage(), true);
        }
    }

    private final class ChannelSocket extends SimpleChannelInboundHandler<ByteBuf> implements NodeSocket {
        final NodeAddress node;
        final Port port;
        final NodeSocket.Listener listener;
        final NodeCertificateVerifier verifier;
        final boolean isTrustedAddress;
        private final NodeTrustPolicy trust;
        private @Nullable Channel channel;
        private @Nullable SSLEngine tls;
        private boolean closed;
        private boolean hasStartedTls;
        private boolean isVerified;
        private boolean hasReceived;
        private boolean isClusterMember;

        ChannelSocket(NodeAddress node, Port port, String domain, NodeSocket.Listener listener) {
            this.node = node;
            this.port = port;
            this.listener = listener;
            trust = port == Port.COMPONENT ? componentTrust : clientTrust;
            verifier = trust.verifier(node, domain);
            isTrustedAddress = trust.isTrustedAddress(node);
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
            hasStartedTls = true;
            Objects.requireNonNull(channel).pipeline().addFirst(new SslHandler(Objects.requireNonNull(tls)));
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) throws SSLException {
            if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
                List<X509Certificate> chain = Stream.of(
                                Objects.requireNonNull(tls).getSession().getPeerCertificates())
                        .map(X509Certificate.class::cast)
                        .toList();
                isVerified = true;
                isClusterMember = trust.onHandshake(node, verifier, chain);
            }
        }

        /** A connection to one of the host's own addresses has that address as its source too. */
        @Override
        public boolean isOnThisHost() {
            return channel != null
                    && channel.localAddress() instanceof InetSocketAddress local
                    && channel.remoteAddress() instanceof InetSocketAddress remote
                    && (remote.getAddress().isLoopbackAddress()
                            || remote.getAddress().equals(local.getAddress()));
        }

        @Override
        public boolean isClusterMember() {
            return isClusterMember;
        }

        @Override
        public void reading(boolean on) {
            if (channel != null) {
                channel.config().setAutoRead(on);
            }
        }

        @Override
        public void close() {
            if (!closed && !isVerified) {
                trust.onFailure(node, hasStartedTls);
                if (trust.hasTriedAll() && (tls != null || !hasReceived)) {
                    finder.request();
                }
            }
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
            hasStartedTls = tls != null && port == Port.COMPONENT;
            listener.connected();
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            hasReceived = true;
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
