package org.trestle.net.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.cookie.CookieHeaderNames.SameSite;
import io.netty.handler.codec.http.cookie.DefaultCookie;
import io.netty.handler.codec.http.cookie.ServerCookieEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response.
 *
 * @param headers the headers in addition to those that every response has
 * @param source produces a body that is too large for {@code content}, or is null
 */
public record HttpRouteResponse(
        HttpResponseStatus status,
        List<Header> headers,
        byte[] content,
        @Nullable BodySource source) {

    /** A header field. */
    public record Header(CharSequence name, String value) {
        public Header {
            if (value.chars().anyMatch(c -> (c < ' ' && c != '\t') || c == 0x7f)) {
                throw new IllegalArgumentException("a header value must not contain control characters");
            }
        }
    }

    public HttpRouteResponse {
        headers = List.copyOf(headers);
    }

    public HttpRouteResponse(HttpResponseStatus status, List<Header> headers, byte[] content) {
        this(status, headers, content, null);
    }

    /** Returns a response whose body is streamed. */
    public static HttpRouteResponse streaming(HttpResponseStatus status, BodySource source) {
        return new HttpRouteResponse(status, List.of(), new byte[0], source);
    }

    public static HttpRouteResponse of(HttpResponseStatus status, String type, byte[] content) {
        return new HttpRouteResponse(status, List.of(new Header(HttpHeaderNames.CONTENT_TYPE, type)), content);
    }

    public static HttpRouteResponse of(HttpResponseStatus status, String type, String content) {
        return of(status, type, content.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Creates an error response whose body is the reason as one line of text. A 503 response also gets a Retry-After
     * header (RFC 9110 10.2.3).
     */
    public static HttpRouteResponse refusal(HttpResponseStatus status, String reason) {
        HttpRouteResponse answer = of(status, "text/plain; charset=utf-8", reason + "\n");
        return status.equals(HttpResponseStatus.SERVICE_UNAVAILABLE)
                ? answer.with(HttpHeaderNames.RETRY_AFTER, "2")
                : answer;
    }

    public static HttpRouteResponse empty(HttpResponseStatus status) {
        return new HttpRouteResponse(status, List.of(), new byte[0]);
    }

    /** Returns a copy with an additional header. */
    public HttpRouteResponse with(CharSequence name, String value) {
        List<Header> more = new ArrayList<>(headers);
        more.add(new Header(name, value));
        return new HttpRouteResponse(status, more, content, source);
    }

    /** Returns a copy that sets a cookie for all paths, which is hidden from scripts and sent only over HTTPS. */
    public HttpRouteResponse withCookie(String name, String value, Duration maxAge, SameSite sameSite) {
        DefaultCookie cookie = new DefaultCookie(name, value);
        cookie.setPath("/");
        cookie.setMaxAge(maxAge.toSeconds());
        cookie.setSecure(true);
        cookie.setHttpOnly(true);
        cookie.setSameSite(sameSite);
        return with(HttpHeaderNames.SET_COOKIE, ServerCookieEncoder.STRICT.encode(cookie));
    }

    /** Returns this response with {@code Connection: close}, after which the server closes the connection. */
    public HttpRouteResponse closing() {
        return with(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE.toString());
    }

    boolean closesConnection() {
        return headers.stream()
                .anyMatch(header -> HttpHeaderNames.CONNECTION.contentEqualsIgnoreCase(header.name())
                        && HttpHeaderValues.CLOSE.contentEqualsIgnoreCase(header.value()));
    }
}
