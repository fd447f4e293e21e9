package org.trestle.admin.web.pages;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Map;
import org.trestle.net.http.ConstantResponse;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRouteResponse;

/** A static file with its response headers. It is compressed once, when it is loaded. */
final class PageFile {
    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "json", "application/json",
            "svg", "image/svg+xml");

    private static final String CONNECT = "connect-src 'self'";

    /** The Content Security Policy, which allows only files from this origin and no inline scripts or styles. */
    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
            + CONNECT + "; media-src 'self' blob:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

    private final ConstantResponse document;

    /** @throws IllegalArgumentException if the file extension has no known media type */
    PageFile(String name, byte[] content) {
        String known = TYPES.get(name.substring(name.lastIndexOf('.') + 1));
        if (known == null) {
            throw new IllegalArgumentException("unknown media type for the file " + name);
        }
        this.document = new ConstantResponse(known, content);
    }

    HttpRouteResponse answer(HttpRequest request) {
        HttpRouteResponse answer = document.answer(request);
        return answer.status().equals(HttpResponseStatus.NOT_MODIFIED) ? answer : withPolicy(answer, POLICY);
    }

    /**
     * Serves a page whose Content Security Policy also allows connections to other nodes. The response is never 304,
     * because the list of nodes in that header may have changed.
     *
     * @param others additional {@code connect-src} sources, such as {@code wss://xmpp2.example.com:8443}
     */
    HttpRouteResponse answer(HttpRequest request, List<String> others) {
        return withPolicy(
                document.fullResponse(request),
                POLICY.replace(
                        CONNECT,
                        CONNECT
                                + String.join(
                                        "",
                                        others.stream().map(each -> " " + each).toList())));
    }

    private static HttpRouteResponse withPolicy(HttpRouteResponse answer, String policy) {
        return answer.with("content-security-policy", policy)
                .with("referrer-policy", "no-referrer")
                .with("cross-origin-opener-policy", "same-origin");
    }
}
