package org.trestle.net.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.peer.ConnectionPeer;

/** Tests which origins may use a route from a browser. */
final class CorsRouteTest {
    private static final String ALLOWED = "Access-Control-Allow-Origin";

    private static final HttpRoute ROUTE = new HttpRoute() {
        @Override
        public HandlerPolicy policy() {
            return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
        }

        @Override
        public boolean serves(String path) {
            return true;
        }

        @Override
        public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
            return HttpRoute.now(HttpRouteResponse.of(HttpResponseStatus.OK, "text/plain", request.method()));
        }

        @Override
        public WebSocket webSocket() {
            return new WebSocket("any", 100, 200, (request, link) -> null);
        }
    };

    private static HttpRequest request(String method, @Nullable String origin) {
        HttpHeaders headers = new DefaultHttpHeaders();
        if (origin != null) {
            headers.set("Origin", origin);
        }
        if (method.equals("OPTIONS")) {
            headers.set("Access-Control-Request-Method", "POST").set("Access-Control-Request-Headers", "content-type");
        }
        InetSocketAddress client = new InetSocketAddress("127.0.0.1", 1);
        return new HttpRequest(
                method,
                "/",
                Map.of(),
                "/",
                headers,
                new byte[0],
                ConnectionPeer.direct(client),
                true,
                "node1.example.com:8443",
                new CompletableFuture<>(),
                () -> {});
    }

    private static HttpRouteResponse answer(List<String> origins, HttpRequest request) {
        return new CorsRoute(ROUTE, origins)
                .answer(request)
                .toCompletableFuture()
                .join();
    }

    private static @Nullable String header(HttpRouteResponse answer, String name) {
        return answer.headers().stream()
                .filter(line -> name.equalsIgnoreCase(line.name().toString()))
                .map(HttpRouteResponse.Header::value)
                .findFirst()
                .orElse(null);
    }

    private static @Nullable HttpRouteResponse refusal(List<String> origins, HttpRequest request) {
        HttpRoute.WebSocket socket = new CorsRoute(ROUTE, origins).webSocket();
        assertNotNull(socket);
        return socket.opener().refusal(request);
    }

    @Test
    void wildcardAllowsEveryOrigin() {
        HttpRequest request = request("POST", "https://elsewhere.example");
        HttpRouteResponse answer = answer(List.of("*"), request);
        assertEquals("*", header(answer, ALLOWED));
        assertNull(header(answer, "Vary"));
        assertEquals("POST", new String(answer.content()));
        assertNull(refusal(List.of("*"), request));
    }

    @ParameterizedTest
    @ValueSource(strings = {"https://Meet.example.com", "https://node1.example.com:8443"})
    void allowsListedAndOwnOrigins(String origin) {
        List<String> origins = List.of("https://meet.example.com");
        HttpRouteResponse answer = answer(origins, request("GET", origin));
        assertEquals(origin, header(answer, ALLOWED));
        assertEquals("Origin", header(answer, "Vary"));
        assertNull(refusal(origins, request("GET", origin)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "https://elsewhere.example",
                "https://meet.example.com.elsewhere.example",
                "https://elsewhere-node1.example.com:8443",
                "null"
            })
    void refusesOtherOrigins(String origin) {
        List<String> origins = List.of("https://meet.example.com");
        for (String method : List.of("GET", "POST", "OPTIONS")) {
            HttpRouteResponse answer = answer(origins, request(method, origin));
            assertEquals(HttpResponseStatus.FORBIDDEN, answer.status());
            assertNull(header(answer, ALLOWED));
        }
        assertNotNull(refusal(origins, request("GET", origin)));
    }

    @Test
    void answersPreflightRequests() {
        HttpRouteResponse answer = answer(List.of("*"), request("OPTIONS", "https://elsewhere.example"));
        assertEquals(HttpResponseStatus.NO_CONTENT, answer.status());
        assertEquals("*", header(answer, ALLOWED));
        assertEquals("GET, POST", header(answer, "Access-Control-Allow-Methods"));
        assertEquals("Content-Type", header(answer, "Access-Control-Allow-Headers"));
    }

    @Test
    void allowsRequestsWithoutAnOrigin() {
        HttpRouteResponse answer = answer(List.of("https://meet.example.com"), request("GET", null));
        assertEquals(HttpResponseStatus.OK, answer.status());
        assertNull(header(answer, ALLOWED));
    }
}
