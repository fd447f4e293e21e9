package org.trestle.net.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.EventLoopGroup;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.budget.RequestCostLimiter;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;

/** Checks which address and protocol count for a request that arrives through proxies. */
@Timeout(60)
final class ForwardedTest {
    private static final String FORGED = "X-Forwarded-For: 127.0.0.1\r\nX-Forwarded-Proto: https\r\n";

    /** An unrelated field, followed by PP2_TYPE_SSL with PP2_CLIENT_SSL. */
    private static final String TLS_FIELDS = "0400020000" + "2000050100000000";

    private final List<Socket> sockets = new ArrayList<>();
    private final EventLoopGroup loops = NettyTransportSelector.group(1, "forwarded-test");
    private final Predicate<InetAddress> proxies =
            address -> address.isLoopbackAddress() || address.getHostAddress().equals("192.0.2.9");
    private final RequestCostLimiter costs = new RequestCostLimiter(() -> 0);
    private final HttpServer server = new HttpServer(
            new HttpServer.Settings(
                    List.of(new Echo()),
                    () -> {
                        throw new IllegalStateException("this test does not use TLS");
                    },
                    proxies,
                    HttpLimits.DEFAULT),
            costs);
    private final SharedPort port = SharedPort.open(
                    loops,
                    new InetSocketAddress("127.0.0.1", 0),
                    new SharedPort.Settings(
                            List.of(server),
                            "the port",
                            new ProxyProtocol("the option", address -> false, proxies),
                            ProtocolDetectionLimits.DEFAULT,
                            ConnectionResourceBudgets.standalone()))
            .toCompletableFuture()
            .join();

    private static final class Echo implements HttpRoute {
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
            return 1;
        }

        @Override
        public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
            return HttpRoute.now(HttpRouteResponse.of(
                    HttpResponseStatus.OK,
                    "text/plain",
                    request.client().getAddress().getHostAddress() + " " + request.secure()));
        }
    }

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        server.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private static String proxyHeader(String client, String fields) {
        String rest = HexFormat.of().formatHex(NetUtil.createByteArrayFromIpAddressString(client)) + "c00002019c4020fb"
                + fields;
        return "0d0a0d0a000d0a515549540a2111" + HexFormat.of().toHexDigits((short) (rest.length() / 2)) + rest;
    }

    /** Returns the body of a successful response, or else the status code. */
    private String get(String hexPrefix, String headers) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port.address().getPort())) {
            socket.getOutputStream().write(HexFormat.of().parseHex(hexPrefix));
            socket.getOutputStream()
                    .write(("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n" + headers + "\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
            String status = response.substring(9, 12);
            return status.equals("200") ? response.substring(response.indexOf("\r\n\r\n") + 4) : status;
        }
    }

    @Test
    void ignoresHeadersOfClientBehindBalancer() throws Exception {
        assertEquals("203.0.113.7 true", get(proxyHeader("203.0.113.7", TLS_FIELDS), FORGED));
        assertEquals("127.0.0.5 true", get(proxyHeader("127.0.0.5", TLS_FIELDS), FORGED));
    }

    @Test
    void chargesTheCostOfARouteToTheClientsNetwork() throws Exception {
        for (long unit = 1; unit < RequestCostLimiter.REQUEST_UNITS.limit().burst(); unit++) {
            costs.tryCharge(
                    Principal.unauthenticated(ConnectionPeer.direct(new InetSocketAddress("203.0.113.7", 1))
                            .network()),
                    RequestCost.MEMORY);
        }
        assertEquals("203.0.113.7 true", get(proxyHeader("203.0.113.7", TLS_FIELDS), ""));
        assertEquals("429", get(proxyHeader("203.0.113.7", TLS_FIELDS), ""));
        assertEquals("203.0.113.8 true", get(proxyHeader("203.0.113.8", TLS_FIELDS), ""));
    }

    @Test
    void redirectsPlainHttpOfClientBehindBalancer() throws Exception {
        assertEquals("308", get(proxyHeader("203.0.113.7", ""), FORGED));
        assertEquals("308", get(proxyHeader("203.0.113.7", ""), ""));
        assertEquals("308", get("0d0a0d0a000d0a515549540a21000000", FORGED), "a relayed connection without an address");
    }

    @Test
    void servesHealthCheckOfBalancer() throws Exception {
        assertEquals("127.0.0.1 false", get("0d0a0d0a000d0a515549540a20000000", ""));
    }

    @Test
    void trustsConfiguredProxyBehindBalancer() throws Exception {
        assertEquals(
                "203.0.113.7 true",
                get(proxyHeader("192.0.2.9", ""), "X-Forwarded-For: 203.0.113.7\r\nX-Forwarded-Proto: wss\r\n"));
    }

    @Test
    void loopbackOfRemoteProxyIsNotThisHost() throws Exception {
        assertEquals("192.0.2.9 true", get(proxyHeader("192.0.2.9", ""), FORGED));
    }

    @Test
    void clientOfLocalProxyIsNeverThisHost() throws Exception {
        assertEquals("203.0.113.7 false", get("", "X-Forwarded-For: 203.0.113.7:40000\r\n"));
        assertEquals("0.0.0.0 false", get("", "X-Forwarded-For: unknown\r\n"));
        assertEquals("203.0.113.7 false", get("", "Forwarded: for=203.0.113.7\r\n"));
    }

    /** Returns a connection whose request has been admitted and still lacks its body. */
    private Socket unfinishedRequest(String client) throws IOException {
        Socket socket = new Socket("127.0.0.1", port.address().getPort());
        sockets.add(socket);
        assertEquals("100", begin(socket, client));
        return socket;
    }

    private static String begin(Socket socket, String client) throws IOException {
        String head = "POST / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\nX-Forwarded-For: ";
        socket.getOutputStream().write((head + client + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
        return new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII).substring(9);
    }

    @Test
    void limitsEachClientInsteadOfTheProxy() throws Exception {
        int limit = HttpLimits.DEFAULT.unauthenticatedPerAddress();
        for (int host = 0; host < limit + 50; host++) {
            unfinishedRequest("198.51.100." + host);
        }
        for (int request = 0; request < limit; request++) {
            unfinishedRequest("203.0.113.7");
        }
        assertEquals("429", get("", "X-Forwarded-For: 203.0.113.7\r\n"));
        assertEquals("203.0.113.8 false", get("", "X-Forwarded-For: 203.0.113.8\r\n"));
        assertEquals(0, server.arrivals().total(ListenerConnectionLimiter.Event.DISPLACED));
        assertEquals(0, port.arrivals().total(ListenerConnectionLimiter.Event.DISPLACED));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void idleConnectionOfProxyCountsAgainstNoClient() throws Exception {
        for (int request = 0; request < HttpLimits.DEFAULT.unauthenticatedPerAddress() + 5; request++) {
            Socket socket = unfinishedRequest("203.0.113.7");
            socket.getOutputStream().write('x');
            StringBuilder response = new StringBuilder();
            while (response.indexOf("203.0.113.7 false") < 0) {
                response.append((char) socket.getInputStream().readNBytes(1)[0]);
            }
        }
        assertEquals("203.0.113.7 false", get("", "X-Forwarded-For: 203.0.113.7\r\n"));
    }
}
