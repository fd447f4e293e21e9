package org.trestle.net.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;

/** Sends raw requests to a real port. */
@Timeout(60)
@Tag("slow")
@Tag("selection")
final class HttpServerTest {
    private static final int CONTENT = 1000;

    private final EventLoopGroup loops = NettyTransportSelector.group(2, "http-test");
    private final CompletableFuture<HttpRouteResponse> late = new CompletableFuture<>();
    private final CompletableFuture<HttpRequest> waits = new CompletableFuture<>();

    private HttpServer server = server(HttpLimits.DEFAULT);
    private @Nullable SharedPort port;

    /** Echoes the request. {@code /late} responds when the test allows it, and {@code /socket} is a WebSocket echo. */
    private final class Echo implements HttpRoute {
        @Override
        public HandlerPolicy policy() {
            return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
        }

        @Override
        public boolean serves(String path) {
            return !path.startsWith("/none");
        }

        @Override
        public int maxBodyBytes() {
            return CONTENT;
        }

        @Override
        public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
            if (request.path().equals("/late")) {
                waits.complete(request);
                return late;
            }
            if (request.path().equals("/kept")) {
                return HttpRoute.now(HttpRouteResponse.empty(HttpResponseStatus.NOT_MODIFIED));
            }
            if (request.path().equals("/mistake")) {
                throw new IllegalStateException("an internal error");
            }
            String words = request.method() + " " + request.path() + " " + request.query() + " "
                    + request.client().getAddress().getHostAddress() + " " + request.secure() + " "
                    + request.content().length;
            return HttpRoute.now(HttpRouteResponse.of(HttpResponseStatus.OK, "text/plain", words));
        }

        @Override
        public WebSocket webSocket() {
            return new WebSocket(
                    "echo", 1000, 1000, (request, link) -> new SimpleChannelInboundHandler<TextWebSocketFrame>() {
                        @Override
                        protected void channelRead0(ChannelHandlerContext context, TextWebSocketFrame frame) {
                            context.writeAndFlush(frame.retain());
                        }
                    });
        }
    }

    private HttpServer server(HttpLimits limits) {
        return new HttpServer(new HttpServer.Settings(
                List.of(new Echo()),
                () -> {
                    throw new IllegalStateException("no TLS in this test");
                },
                address -> false,
                limits));
    }

    @BeforeEach
    void listen() throws Exception {
        port = SharedPort.open(
                        loops,
                        new InetSocketAddress("127.0.0.1", 0),
                        new SharedPort.Settings(
                                List.of(server),
                                "the port",
                                ProxyProtocol.none(),
                                ProtocolDetectionLimits.DEFAULT,
                                ConnectionResourceBudgets.standalone()))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
    }

    @AfterEach
    void stop() {
        server.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private int port() {
        if (port == null) {
            throw new AssertionError("nothing is listening");
        }
        return port.address().getPort();
    }

    /** Sends the requests and returns all output until the connection closes. */
    private String exchange(String... requests) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port())) {
            socket.setSoTimeout(60_000);
            for (String request : requests) {
                socket.getOutputStream().write(request.getBytes(ISO_8859_1));
            }
            return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
        }
    }

    private static String get(String target, String... headers) {
        return "GET " + target + " HTTP/1.1\r\nHost: example.com:8443\r\n" + String.join("", headers) + "\r\n";
    }

    private static final String LAST = "Connection: close\r\n";

    private static String status(String answer) {
        return answer.isEmpty() ? "" : answer.split(" ", 3)[1];
    }

    @Test
    void oneConnectionCarriesSeveralRequests() throws Exception {
        String answers = exchange(get("/a%20b?x=1&x=2") + get("/second") + get("/third", LAST));
        assertTrue(answers.contains("GET /a b {x=[1, 2]} 127.0.0.1 false 0"), answers);
        assertTrue(answers.indexOf("/second") < answers.indexOf("/third"), answers);
        assertTrue(answers.contains("x-content-type-options: nosniff"), answers);
    }

    /** A response may contain untrusted text or XML, and a foreign page can make a browser request it. */
    @Test
    void setsARestrictiveDefaultSecurityPolicy() throws Exception {
        String policy = "content-security-policy: default-src 'none'; frame-ancestors 'none'; sandbox\r\n";
        assertTrue(exchange(get("/", LAST)).contains(policy));
        assertTrue(exchange(get("/none", LAST)).contains(policy));
        assertFalse(
                exchange(get("/kept", LAST)).contains(policy), "a page in the browser's cache keeps its own policy");
    }

    @Test
    void notifiesTheRouteOfADisconnect() throws Exception {
        try (Socket socket = new Socket("127.0.0.1", port())) {
            socket.getOutputStream().write(get("/late").getBytes(ISO_8859_1));
            assertFalse(waits.get(60, TimeUnit.SECONDS).disconnected().isDone());
            assertEquals(1, server.unanswered());
        }
        waits.join().disconnected().get(60, TimeUnit.SECONDS);
        late.complete(HttpRouteResponse.empty(HttpResponseStatus.OK));
        assertEquals(0, server.unanswered());
    }

    @Test
    void answersComeInTheOrderOfRequests() throws Exception {
        loops.schedule(
                () -> late.complete(HttpRouteResponse.of(HttpResponseStatus.OK, "text/plain", "at last")),
                200,
                TimeUnit.MILLISECONDS);
        String answers = exchange(get("/late") + get("/next", LAST));
        assertTrue(answers.indexOf("at last") > 0 && answers.indexOf("at last") < answers.indexOf("/next"), answers);
    }

    @Test
    void headReportsTheContentLength() throws Exception {
        String answer = exchange("HEAD /abc HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
        assertTrue(answer.contains("content-length: 30\r\n"), answer);
        assertTrue(answer.endsWith("\r\n\r\n"), answer);
    }

    @Test
    void explainsInvalidRequests() throws Exception {
        assertEquals("404", status(exchange(get("/none", LAST))));
        assertEquals("400", status(exchange("GET / HTTP/1.1\r\n\r\n")));
        assertEquals("400", status(exchange("GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n")));
        assertEquals("400", status(exchange("GET / HTTP/1.1\r\nHost: a\"><script>\r\n\r\n")));
        for (String path : List.of("/../etc/passwd", "/a/%2e%2e/b", "/a/..", "/%5c..%5cwindows", "/%", "/a%0ab", "x")) {
            assertEquals("400", status(exchange(get(path))), path);
        }
        assertEquals("414", status(exchange(get("/" + "a".repeat(9000)))));
        assertEquals("431", status(exchange(get("/", "X: " + "a".repeat(17_000) + "\r\n"))));
        assertEquals("500", status(exchange(get("/mistake"))));
        assertEquals("400", status(exchange("NONSENSE\r\n\r\n")));
    }

    @Test
    void contentHasALimit() throws Exception {
        String post = "POST /p HTTP/1.1\r\nHost: a\r\nConnection: close\r\n";
        assertTrue(exchange(post + "Content-Length: 1000\r\n\r\n" + "a".repeat(1000))
                .endsWith("false 1000"));
        assertEquals("413", status(exchange(post + "Content-Length: 1001\r\n\r\n")));
        assertEquals(
                "413",
                status(exchange(
                        post + "Transfer-Encoding: chunked\r\n\r\n",
                        "1f4\r\n" + "a".repeat(500) + "\r\n",
                        "1f5\r\n" + "a".repeat(501) + "\r\n")));
        assertEquals("413", status(exchange(post + "Expect: 100-continue\r\nContent-Length: 5000\r\n\r\n")));
        String leave = exchange(post + "Expect: 100-continue\r\nContent-Length: 3\r\n\r\n", "abc");
        assertEquals("100", status(leave));
        assertTrue(leave.endsWith("false 3"), leave);
    }

    @Test
    void slowRequestsTimeOut() throws Exception {
        server.close();
        server = server(new HttpLimits(100, 100, 8192, 8192, 1 << 20, Duration.ofMillis(200), Duration.ofMillis(200)));
        listen();
        assertEquals("408", status(exchange("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nabc")));
        assertEquals("200", status(exchange(get("/")))); // The connection is idle, and is closed.
        assertEquals(1, server.counters().total(HttpMetricEvent.TIMED_OUT));
    }

    @Test
    void honorsForwardingHeaders() throws Exception {
        String received = "X-Forwarded-For: 203.0.113.9, 192.0.2.7\r\n";
        assertTrue(exchange(get("/", received, "X-Forwarded-Proto: https\r\n", LAST))
                .endsWith("192.0.2.7 true 0"));
        String answer = exchange(get("/a?b=c", received, "X-Forwarded-Proto: http\r\n"));
        assertEquals("308", status(answer));
        assertTrue(answer.contains("location: https://example.com:8443/a?b=c\r\n"), answer);
    }

    @Test
    void compressesLongResponsesOnRequest() throws Exception {
        String padding = "/" + "a".repeat(3000);
        assertTrue(exchange(get(padding, LAST)).length() > 3000);
        String answer = exchange(get(padding, "Accept-Encoding: gzip\r\n", LAST));
        assertTrue(answer.contains("content-encoding: gzip") && answer.length() < 500, answer);
    }

    @Test
    void aConnectionBecomesAWebSocket() throws Exception {
        CompletableFuture<String> received = new CompletableFuture<>();
        WebSocket socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .subprotocols("other", "echo")
                .buildAsync(URI.create("ws://127.0.0.1:" + port() + "/socket"), new WebSocket.Listener() {
                    @Override
                    public @Nullable CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
                        received.complete(text.toString());
                        return null;
                    }
                })
                .get(60, TimeUnit.SECONDS);
        assertEquals("echo", socket.getSubprotocol());
        socket.sendText("grü", false).get(60, TimeUnit.SECONDS);
        socket.sendPing(java.nio.ByteBuffer.allocate(4)).get(60, TimeUnit.SECONDS);
        socket.sendText("ß", true).get(60, TimeUnit.SECONDS);
        assertEquals("grüß", received.get(60, TimeUnit.SECONDS));
        socket.abort();
        String upgrade = "Upgrade: websocket\r\nConnection: upgrade\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
        assertEquals("400", status(exchange(get("/", upgrade, "Sec-WebSocket-Version: 13\r\n"))));
        assertEquals("426", status(exchange(get("/", upgrade, "Sec-WebSocket-Version: 8\r\n"))));
    }

    @Test
    void displacesTheOldestUnauthenticatedConnection() throws Exception {
        server.close();
        server = server(new HttpLimits(100, 2, 8192, 8192, 1 << 20, Duration.ofMinutes(5), Duration.ofMinutes(5)));
        listen();
        try (Socket first = new Socket("127.0.0.1", port());
                Socket second = new Socket("127.0.0.1", port())) {
            first.setSoTimeout(60_000);
            first.getOutputStream().write(get("/").getBytes(ISO_8859_1));
            assertEquals('H', first.getInputStream().read());
            second.getOutputStream().write(get("/").getBytes(ISO_8859_1));
            assertEquals('H', second.getInputStream().read());
            assertEquals("200", status(exchange(get("/", LAST))));
            first.getInputStream().readAllBytes(); // The read returns because the connection was closed.
        }
    }
}
