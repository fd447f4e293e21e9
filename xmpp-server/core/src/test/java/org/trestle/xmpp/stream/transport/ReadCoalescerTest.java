package org.trestle.xmpp.stream.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.net.Dialer;
import org.trestle.net.NettyTransportSelector;

@EnabledOnOs(OS.LINUX)
final class ReadCoalescerTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final EventLoopGroup loops = NettyTransportSelector.group(1, "read-coalescer-test");
    private final BlockingQueue<Integer> reads = new LinkedBlockingQueue<>();
    private Channel channel;
    private Socket peer;

    @BeforeEach
    void connect() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            channel = Dialer.connect((InetSocketAddress) server.getLocalSocketAddress(), loops.next(), TIMEOUT)
                    .toCompletableFuture()
                    .get();
            peer = server.accept();
        }
        peer.setTcpNoDelay(true);
        channel.pipeline().addLast(new SimpleChannelInboundHandler<ByteBuf>() {
            @Override
            protected void channelRead0(ChannelHandlerContext context, ByteBuf input) {
                reads.add(input.readableBytes());
            }
        });
        channel.config().setAutoRead(true);
    }

    @AfterEach
    void disconnect() throws IOException, InterruptedException {
        peer.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }

    private ReadCoalescer start(Duration maxDelay) throws InterruptedException {
        ReadCoalescer coalescer = new ReadCoalescer(channel, maxDelay);
        channel.eventLoop().submit(coalescer::start).sync();
        return coalescer;
    }

    @Test
    void smallInputArrivesAfterTheDelayWithoutFurtherInput() throws Exception {
        long start = System.nanoTime();
        start(ReadCoalescer.MAX_DELAY);
        peer.getOutputStream().write(1);
        assertEquals(1, reads.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
        assertTrue(System.nanoTime() - start >= ReadCoalescer.MAX_DELAY.toNanos());
    }

    @ParameterizedTest
    @ValueSource(strings = {"batch", "close", "stop"})
    void theDelayEndsEarly(String cause) throws Exception {
        ReadCoalescer coalescer = start(Duration.ofHours(1));
        peer.getOutputStream().write(1);
        switch (cause) {
            case "batch" -> peer.getOutputStream().write(new byte[ReadCoalescer.BATCH_BYTES]);
            case "close" -> peer.close();
            default -> channel.eventLoop().execute(coalescer::stop);
        }
        assertNotNull(reads.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    }
}
