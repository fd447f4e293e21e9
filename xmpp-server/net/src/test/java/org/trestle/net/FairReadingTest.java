package org.trestle.net;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.buffer.FairReader;
import org.trestle.net.http.HttpLimits;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.net.http.HttpServer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;

/** Serves real sockets with handlers that need more than a slice. A slow host only makes them need more. */
@Timeout(60)
final class FairReadingTest {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress("127.0.0.1", 0);
    private static final int READ_BYTES = 512;
    private static final int READS = 20;

    private final EventLoopGroup preferred = NettyTransportSelector.group(1, "preferred");
    private final EventLoopGroup nio = new PlacingLoopGroup(1, "nio", NioIoHandler.newFactory());
    private final byte[] sent = new byte[READS * READ_BYTES];
    private final ByteArrayOutputStream received = new ByteArrayOutputStream();
    private final CompletableFuture<Channel> accepted = new CompletableFuture<>();
    private final CompletableFuture<byte[]> receivedAtEnd = new CompletableFuture<>();
    private volatile boolean pausesAfterEachRead;
    private volatile boolean pausesBriefly;

    @AfterEach
    void shutDown() throws InterruptedException {
        preferred.shutdownGracefully(0, 10, TimeUnit.SECONDS).sync();
        nio.shutdownGracefully(0, 10, TimeUnit.SECONDS).sync();
    }

    private static void useUpTheSlice() {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(1);
        while (System.nanoTime() - end < 0) {
            Thread.onSpinWait();
        }
    }

    private final class SlowHandler extends SimpleChannelInboundHandler<ByteBuf> {
        private boolean hasRead;

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            hasRead = true;
            received.writeBytes(ByteBufUtil.getBytes(bytes));
            useUpTheSlice();
            if (pausesAfterEachRead || pausesBriefly) {
                context.channel().config().setAutoRead(false);
            }
            if (pausesBriefly) {
                context.executor().execute(() -> context.channel().config().setAutoRead(true));
            }
        }

        /** Netty's decoders ask for more in the same way. */
        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            if (!hasRead) {
                context.read();
            }
            hasRead = false;
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            receivedAtEnd.complete(received.toByteArray());
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable reset) {
            context.close();
        }
    }

    /** Returns a client that has sent its bytes, none of which the server has read. */
    private Socket connect(EventLoopGroup loops) throws Exception {
        Channel listener = new ServerBootstrap()
                .group(loops)
                .channel(NettyTransportSelector.serverChannel(loops))
                .childOption(ChannelOption.AUTO_READ, false)
                .childOption(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new FixedRecvByteBufAllocator(READ_BYTES).maxMessagesPerRead(16))
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        FairReader.install(channel);
                        channel.pipeline().addLast(new SlowHandler());
                        accepted.complete(channel);
                    }
                })
                .bind(ANY_PORT)
                .sync()
                .channel();
        Socket client = connect((InetSocketAddress) listener.localAddress());
        new Random(1).nextBytes(sent);
        client.getOutputStream().write(sent);
        return client;
    }

    private static Socket connect(InetSocketAddress address) throws Exception {
        return new Socket(address.getAddress(), address.getPort());
    }

    @ParameterizedTest
    @ValueSource(strings = {"close", "reset", "nio"})
    void deferredInputIsReadBeforeTheEndOfItsConnection(String kind) throws Exception {
        pausesBriefly = !kind.equals("nio"); // Only epoll reads on during a pause, and so uses up the slice.
        EventLoopGroup loops = kind.equals("nio") ? nio : preferred;
        try (Socket client = connect(loops)) {
            accepted.get();
            client.setSoLinger(kind.equals("reset"), 0);
        }
        Channel channel = accepted.get();
        channel.eventLoop().execute(() -> channel.config().setAutoRead(true));
        assertArrayEquals(sent, receivedAtEnd.get());
        assertTrue(((MonitoredIoLoop) loops.next()).scheduler().turns() >= READS / 2);
        assertEquals(channel instanceof EpollSocketChannel, FairReader.isEndDeferred(channel));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void turnsDoNotDefeatBackpressure(boolean usesNio) throws Exception {
        pausesAfterEachRead = true;
        try (Socket client = connect(usesNio ? nio : preferred)) {
            Channel channel = accepted.get();
            // The first read is deferred, because other work of the connection is waiting.
            channel.eventLoop()
                    .submit(() -> {
                        channel.config().setAutoRead(true);
                        for (int i = 0; i < 3; i++) {
                            FairReader.shareOf(channel).awaitTurn(FairReadingTest::useUpTheSlice);
                        }
                    })
                    .sync();
            for (int round = 0; round < 5 * READS; round++) {
                channel.eventLoop().schedule(() -> {}, 1, TimeUnit.MILLISECONDS).sync();
            }
            assertEquals(READ_BYTES, channel.eventLoop().submit(received::size).get());
            pausesAfterEachRead = false;
            channel.eventLoop().execute(() -> channel.config().setAutoRead(true));
            client.shutdownOutput();
            assertArrayEquals(sent, receivedAtEnd.get());
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void pipelinedRequestsLetAnotherConnectionIn() throws Exception {
        int pipelined = 200;
        AtomicInteger served = new AtomicInteger();
        CompletableFuture<Void> started = new CompletableFuture<>();
        CompletableFuture<Void> otherHasSent = new CompletableFuture<>();
        CompletableFuture<Integer> servedBeforeOther = new CompletableFuture<>();
        HttpRoute route = new HttpRoute() {
            @Override
            public boolean serves(String path) {
                return true;
            }

            @Override
            public HandlerPolicy policy() {
                return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
            }

            @Override
            public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
                if (request.path().equals("/other")) {
                    servedBeforeOther.complete(served.get());
                } else if (served.incrementAndGet() == 2) {
                    started.complete(null);
                    otherHasSent.join();
                }
                useUpTheSlice();
                return HttpRoute.now(HttpRouteResponse.empty(HttpResponseStatus.NO_CONTENT));
            }
        };
        HttpServer server = new HttpServer(new HttpServer.Settings(
                List.of(route),
                () -> {
                    throw new IllegalStateException("no TLS in this test");
                },
                address -> false,
                HttpLimits.DEFAULT));
        SharedPort port = SharedPort.open(
                        preferred,
                        ANY_PORT,
                        new SharedPort.Settings(
                                List.of(server),
                                "port",
                                ProxyProtocol.none(),
                                ProtocolDetectionLimits.DEFAULT,
                                ConnectionResourceBudgets.standalone()))
                .toCompletableFuture()
                .get();
        try (Socket other = connect(port.address());
                Socket greedy = connect(port.address())) {
            greedy.getOutputStream().write(get("/").repeat(pipelined).getBytes(ISO_8859_1));
            greedy.shutdownOutput();
            started.get();
            other.getOutputStream().write(get("/other").getBytes(ISO_8859_1));
            otherHasSent.complete(null);
            assertTrue(servedBeforeOther.get() < pipelined / 4, servedBeforeOther.get() + " requests came first");
            String responses = new String(greedy.getInputStream().readAllBytes(), ISO_8859_1);
            assertEquals(pipelined, responses.split("HTTP/1.1 204", -1).length - 1);
        }
    }

    private static String get(String path) {
        return "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
    }
}
