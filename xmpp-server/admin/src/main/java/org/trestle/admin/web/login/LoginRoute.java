package org.trestle.admin.web.login;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.admin.web.body.JsonRoute;
import org.trestle.admin.web.body.RequestBodyParser;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;

/** Serves {@code /api/login} and {@code /api/logout} for the web pages. */
public final class LoginRoute implements JsonRoute {
    private static final String LOGIN = "/api/login";
    private static final String LOGOUT = "/api/logout";
    private static final int MAX_BODY_BYTES = 8192;

    private final AdminAuthenticator administrators;

    public LoginRoute(AdminAuthenticator administrators) {
        this.administrators = administrators;
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.KEY_DERIVATION);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(LOGIN) || path.equals(LOGOUT);
    }

    @Override
    public int maxBodyBytes() {
        return MAX_BODY_BYTES;
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        boolean login = request.path().equals(LOGIN);
        if (request.method().equals("POST")) {
            return login ? logIn(request) : administrators.logOut(request);
        }
        if (login && request.method().equals("GET")) {
            return administrators.describeCaller(request);
        }
        return HttpRoute.now(JsonResponses.wrongMethod(request.method(), login ? "GET, POST" : "POST"));
    }

    private CompletionStage<HttpRouteResponse> logIn(HttpRequest request) {
        Map<String, List<String>> fields;
        try {
            fields = RequestBodyParser.of(request);
        } catch (IllegalArgumentException unreadable) {
            return HttpRoute.now(
                    JsonResponses.error(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage())));
        }
        List<String> user = fields.getOrDefault("user", List.of());
        List<String> password = fields.getOrDefault("password", List.of());
        if (user.size() != 1 || password.size() != 1) {
            return HttpRoute.now(JsonResponses.error(
                    HttpResponseStatus.BAD_REQUEST, "a login requires exactly one \"user\" and one \"password\""));
        }
        return administrators.logIn(request, user.get(0), password.get(0));
    }
}
