package org.trestle.operations.web;

import java.util.concurrent.CompletionStage;
import java.util.function.ToIntFunction;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;

/**
 * Redirects plain HTTP requests to HTTPS.
 *
 * @param httpsPort returns the HTTPS port as the client of a request sees it
 */
record HttpsRedirectRoute(ToIntFunction<HttpRequest> httpsPort) implements HttpRoute {
    private static final int DEFAULT_HTTPS_PORT = 443;

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
    }

    @Override
    public boolean serves(String path) {
        return true;
    }

    @Override
    public boolean isPlain() {
        return true;
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        int port = httpsPort.applyAsInt(request);
        String host = request.host().replaceFirst(":\\d+$", "");
        return HttpRoute.now(request.redirectToHttps(port == DEFAULT_HTTPS_PORT ? host : host + ":" + port));
    }
}
