package org.trestle.net.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.net.peer.AddressScope;
import org.trestle.net.peer.ConnectionPeer;

/**
 * A complete HTTP request.
 *
 * @param method the method in upper case
 * @param path the decoded path, which has no "." or ".." segments
 * @param query the decoded query parameters by name
 * @param target the path and query as the client sent them, in printable ASCII
 * @param peer the client, as reported by a trusted proxy if there is one
 * @param secure whether the client uses HTTPS, to this node or to a trusted proxy
 * @param host the requested host and port, as in a URL
 * @param disconnected completes if the connection closes before the response is sent
 * @param reserve a callback to run, on any thread, once the client has authenticated as an operator. It protects the
 *     connection from being closed when the node is short of memory or connections.
 */
public record HttpRequest(
        String method,
        String path,
        Map<String, List<String>> query,
        String target,
        HttpHeaders headers,
        byte[] content,
        ConnectionPeer peer,
        boolean secure,
        String host,
        CompletableFuture<Void> disconnected,
        Runnable reserve) {

    /**
     * Returns the client's address, for use in rate limits and logs. Access checks must use {@link #peer} instead,
     * which also tells whether the address was reported by a proxy.
     */
    public InetSocketAddress client() {
        return peer.client();
    }

    /**
     * Returns whether {@link #host} may be used in links and redirects. It may not if the client probably cannot reach
     * it: a proxy has replaced the Host header with an internal address, and the client is outside the private network.
     */
    public boolean hasUsableHost() {
        return peer.path() != ConnectionPeer.Path.PROXY || AddressScope.isUsable(host, peer);
    }

    /**
     * Returns a redirect to HTTPS, with the same path and query at {@code authority} (a host and an optional port).
     * Returns an error response instead if a proxy has replaced the Host header with an address that the client cannot
     * reach.
     */
    public HttpRouteResponse redirectToHttps(String authority) {
        return hasUsableHost()
                ? HttpRouteResponse.refusal(HttpResponseStatus.PERMANENT_REDIRECT, "HTTPS is required")
                        .with(HttpHeaderNames.LOCATION, "https://" + authority + target)
                : HttpRouteResponse.refusal(
                        HttpResponseStatus.FORBIDDEN,
                        "HTTPS is required; a redirect is not possible, because the proxy does not forward the Host header");
    }

    /** Returns the first value of a query parameter, or null if there is none. */
    public @Nullable String parameter(String name) {
        List<String> values = query.get(name);
        return values == null || values.isEmpty() ? null : values.get(0);
    }

    public @Nullable String header(CharSequence name) {
        return headers.get(name);
    }

    public String text() {
        return new String(content, StandardCharsets.UTF_8);
    }
}
