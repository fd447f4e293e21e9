package org.trestle.net;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.loop.MonitoredLoop;
import org.trestle.base.loop.WatchedThread;

/** The barriers skip an idle loop, so a loop that has any work must never appear idle. */
@Timeout(60)
class MonitoredIoLoopTest {
    private final EventLoopGroup preferred = NettyTransportSelector.group(16, "preferred");
    private final EventLoopGroup nio = new PlacingLoopGroup(1, "nio", NioIoHandler.newFactory());
    private final BlockingQueue<MonitoredLoop> loopsOfConnections = new LinkedBlockingQueue<>();
    private final BlockingQueue<Boolean> idleWhileReading = new LinkedBlockingQueue<>();

    @AfterEach
    void shutDown() throws InterruptedException {
        preferred.shutdownGracefully(0, 10, TimeUnit.SECONDS).sync();
        nio.shutdownGracefully(0, 10, TimeUnit.SECONDS).sync();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLoopIsNotIdleDuringAReadATaskOrATimer(boolean usesNio) throws Exception {
        InetSocketAddress address = listen(usesNio ? nio : preferred);
        try (Socket client = new Socket(address.getAddress(), address.getPort())) {
            MonitoredLoop loop = loopsOfConnections.take();
            awaitIdle(loop);
            client.getOutputStream().write(1);
            assertFalse(idleWhileReading.take());
            awaitIdle(loop);
            assertFalse(loop.submit(loop::isIdle).get());
            assertFalse(loop.schedule(loop::isIdle, 1, TimeUnit.MILLISECONDS).get());
            assertTrue(loop.cpuNanos() > 0);
        }
    }

    @Test
    void aLoopIsNotIdleUntilItHasRunAQueuedTask() throws Exception {
        MonitoredLoop loop = (MonitoredLoop) preferred.next();
        for (int i = 0; i < 100; i++) {
            Future<?> task = loop.submit(() -> {});
            awaitIdle(loop);
            assertTrue(task.isDone());
        }
    }

    @Test
    void eachTaskOfABacklogIsProgressAndABlockedOneShowsItsStack() throws Exception {
        EventLoop loop = preferred.next();
        WatchedThread watched = (WatchedThread) loop;
        CompletableFuture<Void> released = new CompletableFuture<>();
        loop.execute(released::join);
        Future<Long> first = loop.submit(watched::progress);
        Future<Long> second = loop.submit(watched::progress);
        try {
            while (!watched.sample().stack().get().contains("CompletableFuture.join")
                    || watched.sample().isRunnable()) {
                Thread.onSpinWait();
            }
            assertFalse(watched.isIdle());
        } finally {
            released.complete(null);
        }
        assertTrue(first.get() < second.get());
    }

    @Test
    void acceptedConnectionsShareLoops() throws Exception {
        InetSocketAddress address = listen(preferred);
        Set<EventLoop> used = new HashSet<>();
        for (int i = 0; i < 16; i++) {
            new Socket(address.getAddress(), address.getPort()).close();
            used.add(loopsOfConnections.take());
        }
        // Two loops are enough, but one counts as busy while it loads classes.
        assertTrue(used.size() <= 4, used.size() + " loops");
    }

    /** A loop cannot announce that it is idle, because that would be work. */
    private static void awaitIdle(MonitoredLoop loop) {
        while (!loop.isIdle()) {
            assertFalse(Thread.currentThread().isInterrupted(), "the loop has not become idle");
            Thread.onSpinWait();
        }
    }

    private InetSocketAddress listen(EventLoopGroup group) throws InterruptedException {
        Channel listening = new ServerBootstrap()
                .group(group)
                .channel(NettyTransportSelector.serverChannel(group))
                .childHandler(new Observer())
                .bind(InetAddress.getLoopbackAddress(), 0)
                .sync()
                .channel();
        return (InetSocketAddress) listening.localAddress();
    }

    @ChannelHandler.Sharable
    private final class Observer extends SimpleChannelInboundHandler<Object> {
        @Override
        public void channelActive(ChannelHandlerContext context) {
            loopsOfConnections.add((MonitoredLoop) context.executor());
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, Object input) {
            idleWhileReading.add(((MonitoredLoop) context.executor()).isIdle());
        }
    }
}
