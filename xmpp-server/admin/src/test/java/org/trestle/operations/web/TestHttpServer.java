package org.trestle.operations.web;

import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.trestle.net.NettyTransportSelector;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.http.HttpLimits;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpServer;
import org.trestle.net.peer.ProxyProtocol;
import org.trestle.net.port.ProtocolDetectionLimits;
import org.trestle.net.port.SharedPort;

/** Serves routes on a real loopback port and provides an HTTP client for them. */
public final class TestHttpServer implements AutoCloseable {
    private final EventLoopGroup loops = NettyTransportSelector.group(2, "door");
    private final HttpClient client = HttpClient.newHttpClient();
    private final HttpServer server;
    private final SharedPort port;

    public TestHttpServer(HttpRoute... routes) throws Exception {
        this(HttpLimits.DEFAULT, routes);
    }

    public TestHttpServer(HttpLimits limits, HttpRoute... routes) throws Exception {
        server = new HttpServer(new HttpServer.Settings(
                List.of(routes),
                () -> {
                    throw new IllegalStateException("no TLS in this test");
                },
                address -> false,
                limits));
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

    /** Returns the base URL, such as {@code http://127.0.0.1:1234}. */
    public String address() {
        return "http://127.0.0.1:" + port.address().getPort();
    }

    /** @param headers alternating names and values */
    public HttpResponse<String> request(String method, String target, String body, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(address() + target))
                .timeout(Duration.ofSeconds(20))
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    public HttpResponse<String> get(String target, String... headers) throws IOException, InterruptedException {
        return request("GET", target, "", headers);
    }

    /** Posts a form. */
    public HttpResponse<String> post(String target, String form, String... headers)
            throws IOException, InterruptedException {
        String[] all = new String[headers.length + 2];
        all[0] = "Content-Type";
        all[1] = "application/x-www-form-urlencoded";
        System.arraycopy(headers, 0, all, 2, headers.length);
        return request("POST", target, form, all);
    }

    /** Sends raw bytes and returns everything received until the connection closes. */
    public String sendRaw(String bytes) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port.address().getPort())) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(bytes.getBytes(StandardCharsets.ISO_8859_1));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }

    /** Waits until the number of buffered request body bytes satisfies the predicate. */
    public void awaitContents(LongPredicate enough) {
        await("bytes of content", server::contents, enough);
    }

    public void awaitConnections(LongPredicate enough) {
        await("connections", server::connections, enough);
    }

    private static void await(String what, LongSupplier count, LongPredicate enough) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (!enough.test(count.getAsLong())) {
            if (System.nanoTime() > end) {
                throw new AssertionError(count.getAsLong() + " " + what);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
        }
    }

    @Override
    public void close() {
        server.close();
        port.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
