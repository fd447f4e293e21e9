package org.trestle.net.http;

import io.netty.handler.codec.http.HttpHeaders;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A request that is complete.
 *
 * @param method in capitals
 * @param path decoded, without "." and ".." in it
 * @param query what follows the question mark, decoded, by name
 * @param client the address that counts as the client's, behind a proxy too
 * @param secure whether the client speaks HTTPS, with us or with a proxy of ours
 * @param host the name and port that the client has asked for, as it stands in a URL
 * @param gone completes when the connection ends before there is an answer
 * @param reserve protects the connection from being shed; run it, on any thread, once the client has proved to be an operator
 */
public record HttpRequest(
        String method,
        String path,
        Map<String, List<String>> query,
        HttpHeaders headers,
        byte[] content,
        InetSocketAddress client,
        boolean secure,
        String host,
        CompletableFuture<Void> gone,
        Runnable reserve) {

    /** Creates a request that has no connection to protect. */
    public HttpRequest(
            String method,
            String path,
            Map<String, List<String>> query,
            HttpHeaders headers,
            byte[] content,
            InetSocketAddress client,
            boolean secure,
            String host,
            CompletableFuture<Void> gone) {
        this(method, path, query, headers, content, client, secure, host, gone, () -> {});
    }

    /** The first value of this name in the query; null when there is none. */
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
