package org.trestle.admin.web.login;

import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;

/** The sessions of browsers that have signed in at an identity provider. No method blocks. Thread-safe. */
public interface SingleSignOn {
    /** Knows no session. */
    SingleSignOn NONE = new SingleSignOn() {
        @Override
        public @Nullable AdminPrincipal administrator(HttpRequest request) {
            return null;
        }

        @Override
        public CompletionStage<HttpRouteResponse> signOut(HttpRequest request, HttpRouteResponse response) {
            return HttpRoute.now(response);
        }
    };

    /** Returns the owner of the session in the request's cookie, or null if there is no session or it has no role in the console. */
    @Nullable
    AdminPrincipal administrator(HttpRequest request);

    /** Ends the request's session, if it has one. Completes with {@code response} or an error, either of which clears the cookie. */
    CompletionStage<HttpRouteResponse> signOut(HttpRequest request, HttpRouteResponse response);
}
