package org.trestle.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.trestle.base.io.AcceptBackoff;

final class AcceptFailureBackoffTest {
    private final EnumMetricCounters<ListenerConnectionLimiter.Event> counters =
            new EnumMetricCounters<>(ListenerConnectionLimiter.Event.class);
    private final EmbeddedChannel port = new EmbeddedChannel(new AcceptFailureBackoff(counters));

    private void fails() {
        port.pipeline().fireExceptionCaught(new IOException("Too many open files"));
        assertFalse(port.config().isAutoRead(), "the port keeps accepting");
    }

    private void assertBackoff(Duration rest) {
        port.advanceTimeBy(rest.toMillis() - 1, TimeUnit.MILLISECONDS);
        port.runScheduledPendingTasks();
        assertFalse(port.config().isAutoRead(), "the port did not pause for " + rest);
        port.advanceTimeBy(1, TimeUnit.MILLISECONDS);
        port.runScheduledPendingTasks();
        assertTrue(port.config().isAutoRead(), "the port is still paused after " + rest);
    }

    @Test
    void backsOffExponentially() {
        port.freezeTime();
        for (Duration rest = AcceptBackoff.MIN_PAUSE;
                rest.compareTo(AcceptBackoff.MAX_PAUSE) < 0;
                rest = rest.multipliedBy(2)) {
            fails();
            assertBackoff(rest);
        }
        fails();
        assertBackoff(AcceptBackoff.MAX_PAUSE);
        fails();
        assertBackoff(AcceptBackoff.MAX_PAUSE);
        assertEquals(8, counters.total(ListenerConnectionLimiter.Event.ACCEPT_FAILED));
        port.writeInbound("a connection");
        assertNotNull(port.readInbound());
        fails();
        assertBackoff(AcceptBackoff.MIN_PAUSE);
    }

    @Test
    void simultaneousFailuresCauseOneBackoff() {
        port.freezeTime();
        fails();
        fails();
        assertBackoff(AcceptBackoff.MIN_PAUSE);
        fails();
        assertBackoff(AcceptBackoff.MIN_PAUSE.multipliedBy(2));
    }

    @Test
    void propagatesInternalErrors() {
        port.pipeline().fireExceptionCaught(new IllegalStateException("an internal error"));
        assertThrows(IllegalStateException.class, port::checkException);
        assertTrue(port.config().isAutoRead());
    }

    @Test
    void aListenerAcceptsItsWholeBacklogInOneIteration() throws Exception {
        EventLoopGroup group = NettyTransportSelector.group(1, "accept-test");
        CompletableFuture<Integer> firstBatch = new CompletableFuture<>();
        List<Socket> clients = new ArrayList<>();
        try {
            Channel listener = new ServerBootstrap()
                    .group(group)
                    .channel(NettyTransportSelector.serverChannel(group))
                    .option(ChannelOption.RECVBUF_ALLOCATOR, AcceptFailureBackoff.batches())
                    .option(ChannelOption.AUTO_READ, false)
                    .handler(new ChannelInboundHandlerAdapter() {
                        private int accepted;

                        @Override
                        public void channelRead(ChannelHandlerContext context, Object connection) {
                            accepted++;
                            ((Channel) connection).unsafe().closeForcibly();
                        }

                        @Override
                        public void channelReadComplete(ChannelHandlerContext context) {
                            firstBatch.complete(accepted);
                        }
                    })
                    .childHandler(new ChannelInboundHandlerAdapter())
                    .bind(InetAddress.getLoopbackAddress(), 0)
                    .sync()
                    .channel();
            for (int i = 0; i < 50; i++) {
                clients.add(new Socket(
                        InetAddress.getLoopbackAddress(), ((InetSocketAddress) listener.localAddress()).getPort()));
            }
            listener.config().setAutoRead(true);
            assertEquals(50, firstBatch.get(90, TimeUnit.SECONDS));
        } finally {
            for (Socket client : clients) {
                client.close();
            }
            group.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }
}
