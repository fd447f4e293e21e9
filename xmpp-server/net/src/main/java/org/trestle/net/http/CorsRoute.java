package org.trestle.net.http;

import io.netty.channel.ChannelHandler;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.HandlerPolicy;

/**
 * Makes a route available to scripts from the listed origins and from the server's own origin (CORS). A request without
 * an origin does not come from a browser and is always allowed.
 *
 * @param origins origins such as {@code https://example.com}, or {@link #ANY}
 */
public record CorsRoute(HttpRoute route, List<String> origins) implements HttpRoute {
    public static final String ANY = "*";

    /** How long a browser may cache a preflight response, in seconds. */
    private static final String PREFLIGHT_MAX_AGE_SECONDS = "86400";

    public CorsRoute {
        origins =
                origins.stream().map(origin -> origin.toLowerCase(Locale.ROOT)).toList();
    }

    @Override
    public HandlerPolicy policy() {
        return route.policy();
    }

    @Override
    public boolean serves(String path) {
        return route.serves(path);
    }

    @Override
    public int maxBodyBytes() {
        return route.maxBodyBytes();
    }

    @Override
    public int maxUnauthenticatedBytes() {
        return route.maxUnauthenticatedBytes();
    }

    @Override
    public boolean isAuthenticated(byte[] content) {
        return route.isAuthenticated(content);
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        String origin = request.header(HttpHeaderNames.ORIGIN);
        if (origin == null) {
            return route.answer(request).thenApply(this::varying);
        }
        HttpRouteResponse refusal = refusal(request);
        if (refusal != null) {
            return HttpRoute.now(varying(refusal));
        }
        return (isPreflight(request) ? HttpRoute.now(preflightResponse()) : route.answer(request))
                .thenApply(answer -> varying(answer.with(
                        HttpHeaderNames.ACCESS_CONTROL_ALLOW_ORIGIN, origins.contains(ANY) ? ANY : origin)));
    }

    @Override
    public HttpRouteResponse refusal(HttpResponseStatus status, String reason) {
        return route.refusal(status, reason);
    }

    private static boolean isPreflight(HttpRequest request) {
        return request.method().equals("OPTIONS")
                && request.header(HttpHeaderNames.ACCESS_CONTROL_REQUEST_METHOD) != null;
    }

    private static HttpRouteResponse preflightResponse() {
        return HttpRouteResponse.empty(HttpResponseStatus.NO_CONTENT)
                .with(HttpHeaderNames.ACCESS_CONTROL_ALLOW_METHODS, "GET, POST")
                .with(HttpHeaderNames.ACCESS_CONTROL_ALLOW_HEADERS, "Content-Type")
                .with(HttpHeaderNames.ACCESS_CONTROL_MAX_AGE, PREFLIGHT_MAX_AGE_SECONDS);
    }

    /** Tells caches that the response depends on the origin, unless all origins are allowed. */
    private HttpRouteResponse varying(HttpRouteResponse answer) {
        return origins.contains(ANY) ? answer : answer.with(HttpHeaderNames.VARY, "Origin");
    }

    /** Returns the error response for a forbidden origin, or null if the origin is allowed. */
    private @Nullable HttpRouteResponse refusal(HttpRequest request) {
        String origin = request.header(HttpHeaderNames.ORIGIN);
        if (origin == null || origins.contains(ANY)) {
            return null;
        }
        String from = origin.toLowerCase(Locale.ROOT);
        boolean own = from.endsWith("://" + request.host().toLowerCase(Locale.ROOT));
        return own || origins.contains(from)
                ? null
                : HttpRouteResponse.refusal(
                        HttpResponseStatus.FORBIDDEN,
                        "pages of this origin may not use this address (trestle.web.origins)");
    }

    /** Browsers send no preflight request for a WebSocket, so the origin is checked during the upgrade. */
    @Override
    public @Nullable WebSocket webSocket() {
        WebSocket socket = route.webSocket();
        if (socket == null) {
            return null;
        }
        return new WebSocket(
                socket.subprotocol(),
                socket.maxUnauthenticatedBytes(),
                socket.maxMessageBytes(),
                new WebSocket.Opener() {
                    @Override
                    public @Nullable HttpRouteResponse refusal(HttpRequest request) {
                        return CorsRoute.this.refusal(request);
                    }

                    @Override
                    public @Nullable ChannelHandler open(HttpRequest request, UpgradedWebSocketConnection link) {
                        return socket.opener().open(request, link);
                    }
                });
    }
}
