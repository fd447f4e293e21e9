package org.trestle.operations.certificates.acme;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.concurrent.CompletionStage;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;

/** Answers HTTP-01 challenges (RFC 8555 8.3), which arrive over plain HTTP. */
public final class HttpChallengeRoute implements HttpRoute {
    private static final String PATH = "/.well-known/acme-challenge/";

    private final AcmeChallengeStore challenges;

    public HttpChallengeRoute(AcmeChallengeStore challenges) {
        this.challenges = challenges;
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.MEMORY);
    }

    @Override
    public boolean serves(String path) {
        return path.startsWith(PATH);
    }

    @Override
    public boolean isPlain() {
        return true;
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        String authorization = challenges.authorization(request.path().substring(PATH.length()));
        return HttpRoute.now(
                authorization == null
                        ? HttpRouteResponse.refusal(
                                HttpResponseStatus.NOT_FOUND, "there is no pending challenge with this token")
                        : HttpRouteResponse.of(HttpResponseStatus.OK, "application/octet-stream", authorization));
    }
}
