package org.trestle.feature.reachability.admin;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.admin.web.body.JsonRoute;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.feature.reachability.CallJoinPageHostCheck;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;

/**
 * Serves a token that identifies this node, with which diagnostics verify that a host name leads to this cluster. The
 * token changes when the node joins a cluster.
 */
record ClusterIdentityRoute(Supplier<String> identity) implements JsonRoute {
    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(CallJoinPageHostCheck.IDENTITY_PATH);
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        return HttpRoute.now(
                request.method().equals("GET")
                        ? JsonResponses.of(
                                HttpResponseStatus.OK, json -> json.writeStringProperty("identity", identity.get()))
                        : JsonResponses.wrongMethod(request.method(), "GET"));
    }
}
