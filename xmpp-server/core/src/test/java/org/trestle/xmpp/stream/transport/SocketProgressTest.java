package org.trestle.xmpp.stream.transport;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.trestle.net.Dialer;
import org.trestle.net.NettyTransportSelector;

@EnabledOnOs(OS.LINUX)
final class SocketProgressTest {
    private static final Duration PERIOD = Duration.ofMillis(500);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void aPeerThatReadsLittleOfABacklogDiffersFromOneThatReadsNothing() throws Exception {
        EventLoopGroup loops = NettyTransportSelector.group(1, "socket-progress-test");
        try (ServerSocket server = new ServerSocket()) {
            server.setReceiveBufferSize(16 * 1024);
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            Channel channel = Dialer.connect((InetSocketAddress) server.getLocalSocketAddress(), loops.next(), TIMEOUT)
                    .toCompletableFuture()
                    .get();
            try (Socket peer = server.accept()) {
                channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[16 << 20]));
                long start = System.nanoTime();
                while (peer.getInputStream().available() == 0 || SocketProgress.hasSentWithin(channel, PERIOD)) {
                    assertTrue(System.nanoTime() - start < TIMEOUT.toNanos(), "a stalled peer counts as reading");
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
                }

                // Data that is sent from here on is more recent than this period, however slow the machine is.
                long resumed = System.nanoTime();
                peer.getInputStream().readNBytes(128 * 1024);
                assertFalse(channel.isWritable());
                assertTrue(SocketProgress.hasSentWithin(
                        channel, Duration.ofNanos(System.nanoTime() - resumed).plusMillis(100)));
            }
            channel.close().sync();
            assertFalse(SocketProgress.hasSentWithin(channel, TIMEOUT));
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }
}
