package org.trestle.node.web.api;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.net.http.HttpAnswer;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.node.console.Verb;
import org.trestle.node.web.body.JsonAnswer;
import org.trestle.node.web.body.JsonRoute;
import org.trestle.node.web.body.OnDemand;

/** Serves {@code /api/openapi.json}. It needs no authentication because it is identical on all nodes of a release. */
public final class DescriptionRoute implements JsonRoute {
    private final OnDemand<String> document;

    public DescriptionRoute(List<Verb<?>> verbs) {
        this.document = new OnDemand<>(() -> OpenApi.of(verbs));
    }

    @Override
    public boolean serves(String path) {
        return path.equals("/api/openapi.json");
    }

    @Override
    public CompletionStage<HttpAnswer> answer(HttpRequest request) {
        return request.method().equals("GET") || request.method().equals("HEAD")
                ? document.get().thenApply(json -> JsonAnswer.of(HttpResponseStatus.OK, json))
                : HttpRoute.now(JsonAnswer.wrongMethod(request.method(), "GET"));
    }
}
