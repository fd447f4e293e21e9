package org.trestle.operations.floating;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.PlacingLoopGroup;

/** Uses real sockets on loopback. A half-open connection needs two kernels, so only FloatingAddressIT has one. */
@Timeout(30)
final class SocketProberTest {
    private final PlacingLoopGroup loops = (PlacingLoopGroup) NettyTransportSelector.group(1, "prober-test");
    private final MeterRegistry metrics = new SimpleMeterRegistry();
    private boolean hasAddress = true;
    private final SocketProber prober = new SocketProber(loops.serverSockets(), address -> hasAddress, metrics);
    private InetSocketAddress server;

    @ChannelHandler.Sharable
    private static final class Echo extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            context.writeAndFlush(message, context.voidPromise());
        }
    }

    @BeforeEach
    void listen() throws Exception {
        server = (InetSocketAddress) bind(0).sync().channel().localAddress();
        awaitLoop();
    }

    @AfterEach
    void stop() throws Exception {
        loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).sync();
    }

    private ChannelFuture bind(int port) {
        return new ServerBootstrap()
                .group(loops)
                .channel(NettyTransportSelector.serverChannel(loops))
                .option(ChannelOption.SO_REUSEADDR, true)
                .childHandler(new Echo())
                .bind(InetAddress.getLoopbackAddress(), port);
    }

    /** The second task follows those that the loop has queued itself. */
    private void awaitLoop() throws Exception {
        loops.submit(() -> {}).sync();
        loops.submit(() -> {}).sync();
    }

    private void acquire() throws Exception {
        prober.acquire(server);
        awaitLoop();
        assertTrue(prober.acquire(server));
    }

    @Test
    void acquiresOnlyAnEndpointOfThisHostAndThisNode() throws Exception {
        acquire();
        assertFalse(prober.acquire(new InetSocketAddress(server.getAddress(), server.getPort() ^ 1)));
        hasAddress = false;
        assertFalse(prober.acquire(server));
    }

    @Test
    void aSecondNodeIsRefusedWhileProbesUseThePort() throws Exception {
        acquire();
        try (ServerSocket peer = new ServerSocket(0, 1, server.getAddress())) {
            assertTrue(prober.probe(new TcpEndpoints(server, (InetSocketAddress) peer.getLocalSocketAddress())));
        }
        assertEquals(1, metrics.counter("floating.probes", "result", "sent").count());
        assertNotNull(bind(server.getPort()).await().cause());
        prober.release();
        awaitLoop();
        assertNotNull(bind(server.getPort()).await().cause());
    }

    @Test
    void aLiveConnectionWithTheSameEndpointsContinues() throws Exception {
        CompletableFuture<Channel> accepted = new CompletableFuture<>();
        loops.serverSockets().onAccepted(accepted::complete);
        try (Socket client = new Socket(server.getAddress(), server.getPort())) {
            InetSocketAddress peer = (InetSocketAddress) accepted.get().remoteAddress();
            assertEquals(client.getLocalSocketAddress(), peer);
            acquire();
            assertFalse(prober.probe(new TcpEndpoints(server, peer)));
            client.setSoTimeout(10_000);
            client.getOutputStream().write(7);
            assertEquals(7, client.getInputStream().read());
        }
    }
}
