package org.trestle.operations.web;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;

/**
 * Serves the unauthenticated health checks {@code /health/live}, {@code /health/ready} and {@code /health/member} for
 * load balancers and orchestrators. The last one is for nodes that discover their cluster automatically, which must not
 * receive clients until they have joined it.
 */
final class HealthRoute implements HttpRoute {
    private static final String LIVE = "/health/live";
    private static final String READY = "/health/ready";

    private static final String MEMBER = "/health/member";
    static final String NOT_JOINED = "this node has not joined a cluster yet";

    private final BooleanSupplier serving;
    private final BooleanSupplier accepting;
    private final BooleanSupplier clustered;
    private final BooleanSupplier forming;

    /**
     * @param serving whether this node has a quorum
     * @param accepting whether this node accepts new clients
     * @param clustered whether this node has formed or joined a cluster
     * @param forming whether this node still has to form or join the cluster of its configured peers
     */
    HealthRoute(
            BooleanSupplier serving, BooleanSupplier accepting, BooleanSupplier clustered, BooleanSupplier forming) {
        this.serving = serving;
        this.accepting = accepting;
        this.clustered = clustered;
        this.forming = forming;
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(LIVE) || path.equals(READY) || path.equals(MEMBER);
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        String reason = request.path().equals(LIVE) ? null : failureReason(request.path());
        HttpRouteResponse answer = reason == null
                ? HttpRouteResponse.of(HttpResponseStatus.OK, "text/plain; charset=utf-8", "ok\n")
                : HttpRouteResponse.refusal(HttpResponseStatus.SERVICE_UNAVAILABLE, reason);
        return HttpRoute.now(answer.with(HttpHeaderNames.CACHE_CONTROL, "no-store"));
    }

    private @Nullable String failureReason(String path) {
        if (forming.getAsBoolean()) {
            return NOT_JOINED;
        }
        if (!serving.getAsBoolean()) {
            return "this node has no quorum and refuses connections";
        }
        if (path.equals(MEMBER) && !clustered.getAsBoolean()) {
            return NOT_JOINED;
        }
        return accepting.getAsBoolean() ? null : "this node is draining and refuses new connections";
    }
}
