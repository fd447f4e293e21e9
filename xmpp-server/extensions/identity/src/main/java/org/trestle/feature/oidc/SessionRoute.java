package org.trestle.feature.oidc;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.admin.web.body.JsonRoute;
import org.trestle.admin.web.body.RequestBodyParser;
import org.trestle.admin.web.login.CsrfGuard;
import org.trestle.auth.accounts.AccountException;
import org.trestle.auth.accounts.DevicePasswordStore;
import org.trestle.auth.scram.DevicePassword;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.feature.oidc.BrowserSessions.Session;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.json.Json;

/** Serves {@code /api/sso}, through which the pages read their session, sign out, and manage device passwords. */
public final class SessionRoute implements JsonRoute {
    public static final LimitedRate DEVICE_PASSWORDS = new LimitedRate(
            "device-passwords",
            RateLimit.oneEvery(Duration.ofMinutes(1), 30),
            "New device passwords per account",
            "Status 429.");

    private static final String SESSION = "/api/sso/session";
    private static final String SIGN_OUT = "/api/sso/sign-out";
    private static final String PASSWORDS = "/api/sso/passwords";
    private static final String REVOKE = "/api/sso/passwords/revoke";
    private static final Map<String, List<String>> METHODS = Map.of(
            SESSION,
            List.of("GET"),
            SIGN_OUT,
            List.of("POST"),
            PASSWORDS,
            List.of("GET", "POST"),
            REVOKE,
            List.of("POST"));
    private static final int MAX_BODY_BYTES = 2048;

    private final OidcSettingsStore settings;
    private final BrowserSessions sessions;
    private final GrantStore grants;
    private final DevicePasswordStore passwords;
    private final KeyedRateLimiter issued;

    SessionRoute(
            OidcSettingsStore settings,
            BrowserSessions sessions,
            GrantStore grants,
            DevicePasswordStore passwords,
            Timers timers) {
        this.settings = settings;
        this.sessions = sessions;
        this.grants = grants;
        this.passwords = passwords;
        this.issued = new KeyedRateLimiter(DEVICE_PASSWORDS, timers::nanos);
    }

    /** The session's cookie is the proof that a request carries. */
    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.KEY_DERIVATION);
    }

    @Override
    public boolean serves(String path) {
        return METHODS.containsKey(path);
    }

    @Override
    public int maxBodyBytes() {
        return MAX_BODY_BYTES;
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        List<String> allowed = METHODS.getOrDefault(request.path(), List.of());
        if (!allowed.contains(request.method())) {
            return HttpRoute.now(JsonResponses.wrongMethod(request.method(), String.join(", ", allowed)));
        }
        if (request.path().equals(SIGN_OUT)) {
            return sessions.signOut(request, success(json -> {}));
        }
        Session session = sessions.find(request);
        if (request.path().equals(SESSION)) {
            return sessions.completeSignOut(request).thenApply(done -> describe(session));
        }
        if (session == null) {
            return refuse(HttpResponseStatus.UNAUTHORIZED, "sign in at " + SignInRoute.START + " first");
        }
        if (CsrfGuard.isCrossSite(request, true)) {
            return refuse(HttpResponseStatus.FORBIDDEN, CsrfGuard.REFUSAL);
        }
        if (request.method().equals("GET")) {
            return HttpRoute.now(list(session));
        }
        try {
            return (request.path().equals(REVOKE)
                            ? revoke(session, field(request, "id"))
                            : issue(session, field(request, "name")))
                    .exceptionally(SessionRoute::failed);
        } catch (IllegalArgumentException unreadable) {
            return refuse(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage()));
        }
    }

    private HttpRouteResponse describe(@Nullable Session session) {
        return success(json -> {
            json.writeBooleanProperty("enabled", settings.get() != null);
            if (session != null) {
                json.writeStringProperty("user", session.jid());
                json.writeStringProperty("password", session.secret());
            }
        });
    }

    private HttpRouteResponse list(Session session) {
        OidcSettings configured = settings.get();
        Grant grant = grants.find(session.jid());
        return success(json -> {
            json.writeNumberProperty("limit", DevicePasswordStore.MAX_PER_ACCOUNT);
            if (configured != null
                    && grant != null
                    && (grant.held() || !grant.refresh().isUsable(configured))) {
                json.writeStringProperty("signInBy", grant.expiry(configured).toString());
            }
            json.writeArrayPropertyStart("passwords");
            for (DevicePassword password : passwords.list(session.jid())) {
                json.writeStartObject();
                json.writeStringProperty("id", password.id());
                json.writeStringProperty("name", password.name());
                json.writeStringProperty("created", password.created().toString());
                json.writeBooleanProperty("browser", password.expiry() != null);
                json.writeBooleanProperty("current", password.id().equals(session.passwordId()));
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }

    private CompletionStage<HttpRouteResponse> issue(Session session, String name) {
        if (!issued.tryAcquire(session.jid())) {
            return refuse(HttpResponseStatus.TOO_MANY_REQUESTS, "too many new device passwords; wait a minute");
        }
        return passwords
                .issue(session.jid(), name, null)
                .thenApply(created -> success(json -> {
                    json.writeStringProperty("id", created.password().id());
                    json.writeStringProperty("password", created.secret());
                }));
    }

    /** A revocation has no rate limit, so that a thief with a session cannot prevent it. */
    private CompletionStage<HttpRouteResponse> revoke(Session session, String id) {
        return sessions.revoke(session.jid(), id)
                .thenApply(count -> count > 0
                        ? success(json -> {})
                        : JsonResponses.error(
                                HttpResponseStatus.NOT_FOUND, "this account has no such device password"));
    }

    private static String field(HttpRequest request, String name) {
        List<String> values = RequestBodyParser.of(request).getOrDefault(name, List.of());
        if (values.size() != 1) {
            throw new IllegalArgumentException("the request requires exactly one \"" + name + "\"");
        }
        return values.get(0);
    }

    private static HttpRouteResponse failed(Throwable failure) {
        ErrorCategory category = FailureCauses.cause(failure) instanceof AccountException refused
                ? refused.category()
                : ErrorCategory.BUSY;
        return switch (category) {
            case INVALID -> JsonResponses.error(HttpResponseStatus.BAD_REQUEST, FailureCauses.describe(failure));
            case CONFLICT -> JsonResponses.error(HttpResponseStatus.CONFLICT, FailureCauses.describe(failure));
            default ->
                JsonResponses.error(
                        HttpResponseStatus.SERVICE_UNAVAILABLE,
                        "the server did not confirm this; check the list, and try again");
        };
    }

    private static HttpRouteResponse success(Json.Members members) {
        return JsonResponses.of(HttpResponseStatus.OK, json -> {
            json.writeBooleanProperty("success", true);
            members.write(json);
        });
    }

    private static CompletionStage<HttpRouteResponse> refuse(HttpResponseStatus status, String message) {
        return HttpRoute.now(JsonResponses.error(status, message));
    }
}
