package org.trestle.operations.web;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.cluster.api.Cluster;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.operations.xmpp.ClientReadiness;

/**
 * Answers in place of the routes that follow it while they would deny valid passwords and links, or honor revoked ones. That is
 * all of them until the state is loaded, and the users' routes until this node has had a quorum.
 */
public final class UnknownStateRoute implements HttpRoute {
    private final Cluster cluster;
    private final List<HttpRoute> userRoutes;

    UnknownStateRoute(Cluster cluster, List<HttpRoute> userRoutes) {
        this.cluster = cluster;
        this.userRoutes = List.copyOf(userRoutes);
    }

    /** Returns whether this node cannot check an operator's password. */
    static boolean lacksAccounts(Cluster cluster) {
        return cluster.isForming() || !cluster.isLoaded();
    }

    static HttpRouteResponse unavailable(Cluster cluster) {
        return HttpRouteResponse.refusal(
                        HttpResponseStatus.SERVICE_UNAVAILABLE,
                        cluster.isForming()
                                ? ClientReadiness.NOT_JOINED
                                : "this node has no quorum, and lacks the current data of its cluster; use another node")
                .with(HttpHeaderNames.CACHE_CONTROL, "no-store");
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
    }

    @Override
    public boolean serves(String path) {
        return !cluster.hasServed()
                && (lacksAccounts(cluster) || userRoutes.stream().anyMatch(route -> route.serves(path)));
    }

    @Override
    public HttpRouteResponse refusal(HttpResponseStatus status, String reason) {
        return unavailable(cluster);
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        return HttpRoute.now(unavailable(cluster));
    }
}
