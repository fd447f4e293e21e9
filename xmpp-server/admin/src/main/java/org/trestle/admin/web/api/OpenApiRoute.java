package org.trestle.admin.web.api;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletionStage;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.admin.web.body.JsonRoute;
import org.trestle.admin.web.body.LazyCachedResponseBody;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.http.ConstantResponse;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.console.CommandCatalog;

/** Serves {@code /api/openapi.json}. It needs no authentication because it is identical on all nodes of a release. */
public final class OpenApiRoute implements JsonRoute {
    private final LazyCachedResponseBody<ConstantResponse> document;

    /** @param otherPaths writes the descriptions of the paths that are not console commands */
    public OpenApiRoute(CommandCatalog commands, Json.Members otherPaths) {
        this.document = new LazyCachedResponseBody<>(() -> new ConstantResponse(
                "application/json", OpenApiWriter.of(commands.all(), otherPaths).getBytes(StandardCharsets.UTF_8)));
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
    }

    @Override
    public boolean serves(String path) {
        return path.equals("/api/openapi.json");
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        return request.method().equals("GET") || request.method().equals("HEAD")
                ? document.get().thenApply(json -> json.answer(request))
                : HttpRoute.now(JsonResponses.wrongMethod(request.method(), "GET"));
    }
}
