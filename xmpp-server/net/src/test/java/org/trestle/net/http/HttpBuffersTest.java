package org.trestle.net.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.buffer.ConnectionBufferLimiter;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;
import org.trestle.net.port.SharedPortProtocol;

/** Clients that do not read their responses or do not finish their requests, on a real port. */
@Timeout(60)
final class HttpBuffersTest {
    /** Larger than the socket buffers. */
    private static final byte[] LARGE = new byte[8 << 20];

    private static final String UPGRADE =
            "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: test\r\n"
                    + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

    private final EventLoopGroup loops = NettyTransportSelector.group(2, "buffers-test");
    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final ConnectionResourceBudgets budgets = ConnectionResourceBudgets.of(256 * 1024, 20 << 20, 12, registry);
    private final List<Socket> sockets = new ArrayList<>();
    private HttpServer server;
    private SharedPort port;

    private static final class Route implements HttpRoute {
        @Override
        public HandlerPolicy policy() {
            return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
        }

        @Override
        public boolean serves(String path) {
            return true;
        }

        @Override
        public int maxBodyBytes() {
            return 100_000;
        }

        @Override
        public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
            if (request.parameter("operator") != null) {
                request.reserve().run();
            }
            return HttpRoute.now(HttpRouteResponse.of(
                    HttpResponseStatus.OK, "text/plain", request.path().equals("/large") ? LARGE : new byte[0]));
        }

        @Override
        public WebSocket webSocket() {
            return new WebSocket("test", 100_000, 100_000, (request, link) -> new ChannelInboundHandlerAdapter());
        }
    }

    @BeforeEach
    void listen() {
        server = new HttpServer(new HttpServer.Settings(
                List.of(new Route()),
                () -> {
                    throw new IllegalStateException("this test does not use TLS");
                },
                address -> false,
                new HttpLimits(100, 100, 8192, 16_384, 1 << 20, Duration.ofMinutes(5), Duration.ofMinutes(5))));
        port = SharedPort.open(
                        loops,
                        new InetSocketAddress("127.0.0.1", 0),
                        new SharedPort.Settings(
                                List.of(server),
                                "the port",
                                ProxyProtocol.none(),
                                ProtocolDetectionLimits.DEFAULT,
                                budgets))
                .toCompletableFuture()
                .join();
    }

    @AfterEach
    void everythingIsReleased() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        await(() -> budgets.input().used()
                        + budgets.output().used()
                        + budgets.httpConnections().used()
                == 0);
        assertEquals(0, server.counters().total(HttpMetricEvent.INTERNAL_ERROR));
        server.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private static void await(BooleanSupplier condition) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() < deadline, "the condition was not reached in time");
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
        }
    }

    private Socket send(String text) throws IOException {
        Socket socket = new Socket();
        sockets.add(socket);
        socket.setReceiveBufferSize(4096);
        socket.connect(port.address());
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
        return socket;
    }

    private static String get(String target, String headers) {
        return "GET " + target + " HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n";
    }

    /** Reads the head of a response and returns its status code. */
    private static String status(Socket socket) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = socket.getInputStream().read();
            assertTrue(next >= 0, "the connection was closed");
            head.append((char) next);
        }
        return head.substring(9, 12);
    }

    private double shed(LimitedResource resource) {
        return registry.get(ResourceBudget.REFUSED_METER)
                .tag(ResourceBudget.TAG, resource.id())
                .counter()
                .count();
    }

    @Test
    void doesNotAnswerPipelinedRequestsUntilResponseIsRead() throws Exception {
        Socket socket = send(get("/large", "").repeat(5));
        for (int answered = 1; answered <= 5; answered++) {
            assertEquals("200", status(socket));
            assertEquals(answered, server.counters().total(HttpMetricEvent.REQUEST));
            socket.getInputStream().skipNBytes(LARGE.length);
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void answersEveryPipelinedRequestOfClientThatReads() throws Exception {
        Socket socket = send(get("/", "").repeat(2000));
        for (int i = 0; i < 2000; i++) {
            assertEquals("200", status(socket));
        }
    }

    @Test
    void shedsUnreadResponsesExceptForOperators() throws Exception {
        Socket operator = send(get("/large?operator", ""));
        assertEquals("200", status(operator));
        for (int i = 0; i < 4; i++) {
            send(get("/large", ""));
        }
        await(() -> shed(ConnectionResourceBudgets.UNREAD_RESPONSES) == 3 && server.connections() == 2);
        operator.getInputStream().skipNBytes(LARGE.length);
    }

    @Test
    void shedsIncompleteRequestsAndServesSmallOnes() throws Exception {
        for (int i = 0; i < 8; i++) {
            send("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 100000\r\n\r\n" + "a".repeat(30_000));
        }
        await(() -> shed(ConnectionResourceBudgets.INPUT_BUFFERS) >= 4);
        assertEquals("200", status(send(get("/", ""))));
    }

    @Test
    void closesConnectionThatDoesNotReadInTime() {
        EmbeddedChannel stalled = new EmbeddedChannel() {
            @Override
            protected void doWrite(ChannelOutboundBuffer pending) {}
        };
        stalled.freezeTime();
        ConnectionBufferLimiter.install(stalled, budgets);
        server.takeOver(stalled, new SharedPortProtocol.Caller(true, ConnectionPeer.direct(port.address())));
        stalled.writeInbound(Unpooled.copiedBuffer(get("/", "Connection: close\r\n"), StandardCharsets.US_ASCII));
        assertTrue(stalled.isOpen());
        stalled.advanceTimeBy(5, TimeUnit.MINUTES);
        stalled.runScheduledPendingTasks();
        stalled.runPendingTasks();
        assertFalse(stalled.isOpen());
        assertEquals(1, server.counters().total(HttpMetricEvent.TIMED_OUT));
    }

    @Test
    void limitsIdleConnections() throws Exception {
        for (int i = 0; i < 20; i++) {
            assertEquals("200", status(send(get("/", ""))));
        }
        await(() -> server.connections() == 12);
    }

    @Test
    void refusesMalformedHeadsWithoutInternalError() throws Exception {
        assertEquals("431", status(send(get("/", "a:\r\n".repeat(CountLimitedHttpHeaders.MAX_FIELDS)))));
        assertEquals("400", status(send(get("/", UPGRADE))));
        assertEquals("400", status(send("GET / HTTP/1.1\r\nHost: [..]\r\n\r\n")));
    }

    private Socket webSocket() throws IOException {
        Socket socket = send(get("/", "Sec-WebSocket-Protocol: other\r\nConnection: Upgrade\r\n" + UPGRADE));
        assertEquals("101", status(socket));
        return socket;
    }

    @Test
    void keepsOnePongForClientThatDoesNotRead() {
        List<ChannelPromise> writes = new ArrayList<>();
        List<Byte> pongs = new ArrayList<>();
        ChannelOutboundHandlerAdapter fullSocket = new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object pong, ChannelPromise promise) {
                pongs.add(((PongWebSocketFrame) pong).content().readByte());
                writes.add(promise);
            }
        };
        EmbeddedChannel channel = new EmbeddedChannel(fullSocket, new WebSocketMessageAssembler(1024));
        for (byte ping = 1; ping <= 100; ping++) {
            channel.writeInbound(new PingWebSocketFrame(Unpooled.wrappedBuffer(new byte[] {ping})));
        }
        writes.get(0).setSuccess();
        assertEquals(List.of((byte) 1, (byte) 100), pongs);
    }

    @ParameterizedTest
    @ValueSource(chars = {'\u0089', '\u008a'})
    void closesAConnectionThatFloodsWithPingsOrPongs(char opcode) throws Exception {
        Socket socket = webSocket();
        byte[] frames = (opcode + "\u0080\0\0\0\0").repeat(900).getBytes(StandardCharsets.ISO_8859_1);
        socket.getOutputStream().write(frames);
        socket.getOutputStream().write("\u0089\u0081\0\0\0\0!".getBytes(StandardCharsets.ISO_8859_1));
        for (int read = 0; read != '!'; read = socket.getInputStream().read()) {
            assertTrue(read >= 0, "the connection stays open below the limit");
        }
        assertThrows(IOException.class, () -> {
            for (int i = 0; i < 10_000; i++) {
                socket.getOutputStream().write(frames);
            }
        });
        await(() -> server.connections() == 0);
    }

    @Test
    void shedsIncompleteWebSocketMessages() throws Exception {
        for (int i = 0; i < 8; i++) {
            // Half of the clients stop within a frame, and the others after the first fragment.
            String frame = "\u0001\u00fe\u00ea\u0060\0\0\0\0" + "a".repeat(60_000 - i % 2);
            webSocket().getOutputStream().write(frame.getBytes(StandardCharsets.ISO_8859_1));
        }
        await(() -> shed(ConnectionResourceBudgets.INPUT_BUFFERS) >= 4 && server.connections() <= 4);
    }
}
