package org.trestle.node.web;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.concurrent.CompletionStage;
import org.trestle.net.http.HttpAnswer;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;

/**
 * Redirects plain HTTP requests to HTTPS.
 *
 * @param port the HTTPS port
 */
record HttpsRedirectRoute(int port) implements HttpRoute {
    private static final int DEFAULT_HTTPS_PORT = 443;

    @Override
    public boolean serves(String path) {
        return true;
    }

    @Override
    public boolean isPlain() {
        return true;
    }

    @Override
    public CompletionStage<HttpAnswer> answer(HttpRequest request) {
        String host = request.host().replaceFirst(":\\d+$", "");
        try {
            URI location =
                    new URI("https", null, host, port == DEFAULT_HTTPS_PORT ? -1 : port, request.path(), null, null);
            return HttpRoute.now(HttpAnswer.refusal(HttpResponseStatus.PERMANENT_REDIRECT, "HTTPS is required")
                    .with(HttpHeaderNames.LOCATION, location.toASCIIString()));
        } catch (URISyntaxException invalid) {
            return HttpRoute.now(HttpAnswer.refusal(HttpResponseStatus.BAD_REQUEST, "the request URL is invalid"));
        }
    }
}
