package org.trestle.operations.web;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.operations.xmpp.ClientReadiness;

/**
 * Serves the unauthenticated health checks {@code /health/live}, {@code /health/ready} and {@code /health/member} for
 * load balancers and orchestrators. The last one is for nodes that discover their cluster automatically, which must not
 * receive clients until they have joined it.
 */
final class HealthRoute implements HttpRoute {
    private static final String LIVE = "/health/live";
    private static final String READY = "/health/ready";

    private static final String MEMBER = "/health/member";

    private final Supplier<@Nullable String> refusal;
    private final BooleanSupplier clustered;

    /**
     * @param refusal supplies why this node accepts no clients, or null if it does
     * @param clustered whether this node has formed or joined a cluster
     */
    HealthRoute(Supplier<@Nullable String> refusal, BooleanSupplier clustered) {
        this.refusal = refusal;
        this.clustered = clustered;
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
        String reason = refusal.get();
        return reason == null && path.equals(MEMBER) && !clustered.getAsBoolean() ? ClientReadiness.NOT_JOINED : reason;
    }
}
