package org.trestle.net.http;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.io.ByteArrayOutputStream;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.net.peer.ConnectionPeer;

/** A request that is being received: its validated head, and the part of its body that has arrived. */
final class PartialHttpRequest {
    private static final Pattern DOT_SEGMENT = Pattern.compile("(^|/)\\.{1,2}(/|$)");

    /** The approximate size of the objects that hold one header field. */
    static final int FIELD_OVERHEAD_BYTES = 96;

    private final io.netty.handler.codec.http.HttpRequest head;
    private final HttpRoute route;
    private final @Nullable HttpRouteResponse refusal;
    private final HttpRequest validated;
    private final long headBytes;
    private ByteArrayOutputStream content = new ByteArrayOutputStream(0);
    private boolean authorizationAsked;
    private boolean operator;
    private long operatorBytes;
    private long chargedBytes;

    private PartialHttpRequest(
            io.netty.handler.codec.http.HttpRequest head,
            HttpRoute route,
            HttpRequest validated,
            @Nullable HttpRouteResponse refusal) {
        this.head = head;
        this.route = route;
        this.validated = validated;
        this.refusal = refusal;
        long bytes = 2L * head.uri().length() + validated.target().length();
        for (Iterator<Map.Entry<CharSequence, CharSequence>> all =
                        head.headers().iteratorCharSequence();
                all.hasNext(); ) {
            Map.Entry<CharSequence, CharSequence> field = all.next();
            bytes += FIELD_OVERHEAD_BYTES
                    + field.getKey().length()
                    + field.getValue().length();
        }
        for (List<String> values : validated.query().values()) {
            bytes += 2L * FIELD_OVERHEAD_BYTES * values.size();
        }
        this.headBytes = bytes;
    }

    static PartialHttpRequest of(
            io.netty.handler.codec.http.HttpRequest head, HttpPeer visitor, Function<String, HttpRoute> routes) {
        String host = host(head);
        // Start with the raw URL as the path. If decoding fails, the raw URL still selects a route, so that the error
        // response has that route's format.
        String path = head.uri();
        Map<String, List<String>> query = Map.of();
        String bad = null;
        if (host == null) {
            bad = "a request must have exactly one valid Host header";
        }
        try {
            path = UrlEncoding.path(head.uri());
            query = UrlEncoding.query(head.uri());
        } catch (IllegalArgumentException unreadable) {
            bad = "the URL is malformed: " + unreadable.getMessage();
        }
        if (!path.startsWith("/")
                || DOT_SEGMENT.matcher(path).find()
                || path.chars().anyMatch(c -> c < ' ' || c == '\\' || c == 0x7f)) {
            bad = "the URL does not have a normalized absolute path";
        }
        RequestOrigin from = visitor.origin(host == null ? "" : host, head.headers());
        HttpRequest validated = new HttpRequest(
                head.method().name(),
                path,
                query,
                UrlEncoding.printable(head.uri()),
                head.headers(),
                new byte[0],
                from.peer(),
                from.secure(),
                from.host(),
                new CompletableFuture<>(),
                () -> {});
        HttpRoute route = routes.apply(path);
        HttpRouteResponse wrong = bad == null ? null : route.refusal(HttpResponseStatus.BAD_REQUEST, bad);
        if (wrong == null && !from.mayServe() && !route.isPlain()) {
            wrong = validated.redirectToHttps(from.host());
        }
        if (wrong == null
                && !route.streamsBody(validated)
                && HttpUtil.getContentLength(head, 0L) > route.maxBodyBytes()) {
            wrong = tooLarge(route);
        }
        return new PartialHttpRequest(head, route, validated, wrong);
    }

    private static @Nullable String host(io.netty.handler.codec.http.HttpRequest head) {
        List<String> hosts = head.headers().getAll(HttpHeaderNames.HOST);
        if (hosts.isEmpty() && head.protocolVersion().equals(HttpVersion.HTTP_1_0)) {
            return "localhost";
        }
        return hosts.size() == 1 && RequestOrigin.isHost(hosts.get(0)) ? hosts.get(0) : null;
    }

    /** Returns the error response for a request to {@code route} that could not be decoded. */
    static HttpRouteResponse unreadable(Throwable cause, HttpRoute route) {
        if (cause instanceof TooLongHttpLineException) {
            return route.refusal(HttpResponseStatus.REQUEST_URI_TOO_LONG, "the URL is too long");
        }
        if (cause instanceof TooLongHttpHeaderException || cause instanceof TooLongFrameException) {
            return route.refusal(
                    HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE, "the request headers are too large");
        }
        return route.refusal(HttpResponseStatus.BAD_REQUEST, "this is not a valid HTTP/1.1 request");
    }

    /** Returns the error response if the request is refused, or null if it is accepted. */
    @Nullable
    HttpRouteResponse refusal() {
        return refusal;
    }

    private static HttpRouteResponse tooLarge(HttpRoute route) {
        return route.refusal(
                HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE,
                route.maxBodyBytes() == 0
                        ? "a request for this URL must not have a body"
                        : "the request body exceeds the limit of " + route.maxUnauthenticatedBytes() + " bytes"
                                + (route.maxUnauthenticatedBytes() < route.maxBodyBytes() ? " before a login" : ""));
    }

    boolean streamsBody() {
        return route.streamsBody(validated);
    }

    /** Whether the client waits for 100 Continue before it sends the body (RFC 9110 10.1.1). */
    boolean expectsContinue() {
        return HttpUtil.is100ContinueExpected(head);
    }

    /** Appends a part of the body. Returns the error response if a limit is exceeded, and null otherwise. */
    @Nullable
    HttpRouteResponse add(ByteBuf more, BodyMemoryBudget budget) {
        int length = more.readableBytes();
        if (content.size() + length > route.maxBodyBytes()) {
            return tooLarge(route);
        }
        long needed = Math.max(0, content.size() + length - BodyMemoryBudget.FREE_BYTES) - chargedBytes;
        if (needed > 0 && !budget.acquire(needed, operator)) {
            return route.refusal(
                    HttpResponseStatus.SERVICE_UNAVAILABLE,
                    "this node has no memory left for a request body of this size; retry in a moment");
        }
        chargedBytes += Math.max(0, needed);
        operatorBytes += operator ? Math.max(0, needed) : 0;
        byte[] bytes = new byte[length];
        more.getBytes(more.readerIndex(), bytes);
        boolean wasSmall = content.size() <= route.maxUnauthenticatedBytes();
        content.writeBytes(bytes);
        return wasSmall && content.size() > route.maxUnauthenticatedBytes() && !isAuthenticated()
                ? tooLarge(route)
                : null;
    }

    /**
     * Returns whether the part of the body received so far identifies an authenticated client, according to
     * {@link HttpRoute#isAuthenticated}.
     */
    boolean isAuthenticated() {
        return content.size() > 0 && route.isAuthenticated(content.toByteArray());
    }

    /** Releases the memory that was charged for the body. Idempotent. */
    void release(BodyMemoryBudget budget) {
        budget.release(chargedBytes, operatorBytes);
        operatorBytes = 0;
        chargedBytes = 0;
    }

    /**
     * Returns whether the client's credentials must now be checked with {@link HttpRoute#authorizeBody} before more of
     * the body is read. The result is true only once, when the body first exceeds {@link BodyMemoryBudget#FREE_BYTES}.
     */
    boolean needsAuthorization() {
        if (authorizationAsked || content.size() <= BodyMemoryBudget.FREE_BYTES) {
            return false;
        }
        authorizationAsked = true;
        return true;
    }

    /** Records that the client has authenticated as an operator, whose request bodies have their own memory limit. */
    void ofOperator() {
        operator = true;
    }

    /**
     * Returns how many bytes of this request count against the node's limit for input buffers. The body counts twice
     * its size, because its array grows by doubling. The body of an operator's request is not counted, because it has a
     * separate limit.
     */
    long bytes() {
        return headBytes + (operator ? 0 : 2L * content.size());
    }

    /**
     * Returns the complete request and drops this object's copy of the body. Otherwise the body would stay in memory
     * for the minute that a BOSH request can wait for its response.
     */
    HttpRequest takeRequest(Runnable reserve) {
        byte[] body = content.toByteArray();
        content = new ByteArrayOutputStream(0);
        return request(body, reserve);
    }

    HttpRequest withoutBody(Runnable reserve) {
        return request(new byte[0], reserve);
    }

    private HttpRequest request(byte[] body, Runnable reserve) {
        return new HttpRequest(
                validated.method(),
                validated.path(),
                validated.query(),
                validated.target(),
                validated.headers(),
                body,
                validated.peer(),
                validated.secure(),
                validated.host(),
                validated.disconnected(),
                reserve);
    }

    /** Signals that the client has disconnected and will not receive the response. */
    void abandon() {
        validated.disconnected().complete(null);
    }

    ConnectionPeer peer() {
        return validated.peer();
    }

    HttpRoute route() {
        return route;
    }

    io.netty.handler.codec.http.HttpRequest head() {
        return head;
    }

    HttpMethod method() {
        return head.method();
    }

    HttpVersion version() {
        return head.protocolVersion();
    }

    boolean keepsAlive() {
        return HttpUtil.isKeepAlive(head);
    }

    /** Returns the route's WebSocket support if the client requests an upgrade, and null otherwise. */
    HttpRoute.@Nullable WebSocket webSocket() {
        return head.headers().contains(HttpHeaderNames.UPGRADE) ? route.webSocket() : null;
    }

    /** Describes the request for the log. The query is omitted because it may contain secrets. */
    String describe() {
        return method() + " " + validated.path();
    }
}
