package org.trestle.server;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** An HTTP server on the loopback interface that records the requests of a webhook. */
public final class WebhookReceiver implements AutoCloseable {
    /** @param status the status with which the request was answered */
    record Request(String body, String signature, int status) {}

    final List<Request> requests = new CopyOnWriteArrayList<>();
    volatile int status = 204;
    volatile String retryAfter = "";

    /** Runs before a request is answered. */
    volatile Runnable beforeAnswer = () -> {};

    private final HttpServer server;

    public WebhookReceiver() throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", exchange -> {
            Request request = new Request(
                    new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8),
                    String.valueOf(exchange.getRequestHeaders().getFirst("X-Trestle-Signature")),
                    status);
            beforeAnswer.run();
            exchange.getResponseHeaders().set("Retry-After", retryAfter);
            requests.add(request);
            exchange.sendResponseHeaders(request.status(), -1);
            exchange.close();
        });
        server.start();
    }

    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort() + "/calls";
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
