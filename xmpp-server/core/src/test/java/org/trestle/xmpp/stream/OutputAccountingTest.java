package org.trestle.xmpp.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.xmpp.stream.transport.OutputBatcher;

/** Output to a real socket whose peer does not read. */
final class OutputAccountingTest implements BufferUsageListener {
    private static final String LARGE = "x".repeat(1 << 20);

    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private volatile long reported;
    private Channel channel;
    private Socket peer;
    private OutputBatcher output;

    @BeforeEach
    void connect() throws Exception {
        try (ServerSocket server = new ServerSocket()) {
            server.setReceiveBufferSize(4096);
            server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            channel = new Bootstrap()
                    .group(loops)
                    .channel(NioSocketChannel.class)
                    .option(ChannelOption.SO_SNDBUF, 4096)
                    .handler(new ChannelInboundHandlerAdapter())
                    .connect(server.getLocalSocketAddress())
                    .sync()
                    .channel();
            peer = server.accept();
            peer.setSoTimeout(60_000);
        }
        ChannelHandlerContext context = channel.pipeline().firstContext();
        output = new OutputBatcher(() -> context, false);
        turn(() -> output.watchBuffers(this));
        turn(() -> output.xml(LARGE));
    }

    @AfterEach
    void close() throws Exception {
        peer.close();
        turn(output::release);
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    }

    private void turn(Runnable task) throws Exception {
        channel.eventLoop().submit(task).sync();
        channel.eventLoop().submit(() -> {}).sync();
    }

    @Override
    public void directOutput(long bytes) {
        if (reported > 0 && bytes == 0) {
            drained.complete(null);
        }
        reported = bytes;
    }

    @Override
    public void earlyStanzas(long bytes) {}

    @Override
    public void heapOutput(long bytes) {}

    @Override
    public boolean mustDiscard() {
        return false;
    }

    @Test
    void tinyWritesToABlockedSocketShareABufferAndArriveWhenItDrains() throws Exception {
        assertTrue(reported > LARGE.length() / 2, "reported: " + reported);
        for (int i = 0; i < 1000; i++) {
            turn(() -> output.xml("<a/>"));
        }
        int buffers = channel.eventLoop()
                .submit(() -> channel.unsafe().outboundBuffer().size())
                .get();
        assertTrue(buffers < 5, "buffers: " + buffers);

        String expected = LARGE + "<a/>".repeat(1000);
        assertEquals(expected, new String(peer.getInputStream().readNBytes(expected.length()), StandardCharsets.UTF_8));
        drained.get(60, TimeUnit.SECONDS);
    }

    @Test
    void discardingFreesTheOutputAtOnce() throws Exception {
        turn(output::discard);
        assertTrue(drained.isDone());
        assertFalse(channel.isOpen());
    }
}
