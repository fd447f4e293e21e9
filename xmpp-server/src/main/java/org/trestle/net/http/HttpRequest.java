package org.trestle.net.http;

import io.netty.handler.codec.http.HttpHeaders;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.net.peer.ConnectionPeer;

/**
 * A complete HTTP request.
 *
 * @param method the method in upper case
 * @param path the decoded path, which has no "." or ".." segments
 * @param query the decoded query parameters by name
 * @param peer the client, as reported by a trusted proxy if there is one
 * @param secure whether the client uses HTTPS, to this node or to a trusted proxy
 * @param host the requested host and port, as in a URL
 * @param disconnected completes if the connection closes before the response is sent
 * @param reserve protects the connection from being shed; run it, on any thread, once the client has proved to be an
 *     operator
 */
public record HttpRequest(
        String method,
        String path,
        Map<String, List<String>> query,
        HttpHeaders headers,
        byte[] content,
        ConnectionPeer peer,
        boolean secure,
        String host,
        CompletableFuture<Void> disconnected,
        Runnable reserve) {

    /** Creates a request of a directly connected client that has no connection to protect. */
    public HttpRequest(
            String method,
            String path,
            Map<String, List<String>> query,
            HttpHeaders headers,
            byte[] content,
            InetSocketAddress client,
            boolean secure,
            String host,
            CompletableFuture<Void> disconnected) {
        this(
                method,
                path,
                query,
                headers,
                content,
                ConnectionPeer.direct(client),
                secure,
                host,
                disconnected,
                () -> {});
    }

    /** Returns the client's address, for limits and logs. Access checks must use {@link #peer}. */
    public InetSocketAddress client() {
        return peer.client();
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
