package org.trestle.admin.web.login;

import com.google.common.net.HostAndPort;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.cookie.CookieHeaderNames.SameSite;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.SecretStrength;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.cluster.api.Tables;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.xmpp.stream.LoginListener;
import tools.jackson.core.JsonGenerator;

/** Authenticates and authorizes administrative HTTP requests. Thread-safe. */
public final class AdminAuthenticator {
    /** Some scripts for Cisco Meeting Server omit the space after the scheme. */
    private static final String BASIC = "basic";

    private final AdminAccounts callers;
    private final LoginListener journal;
    private final HttpPasswordVerifier passwords;
    private final WebSessionStore sessions;
    private final BooleanSupplier serving;
    private final SingleSignOn singleSignOn;
    private final ErrorFormat errors;

    /**
     * The dependencies.
     *
     * @param tables stores the login sessions for all nodes
     * @param serving whether this node has a quorum
     * @param mechanisms the SASL mechanisms of the client port, whose rate limits also apply here
     * @param domain the default domain for user names without one; supplies null until a domain is set
     */
    public record Dependencies(
            Tables tables,
            BooleanSupplier serving,
            SaslMechanisms mechanisms,
            AdminAccounts callers,
            Supplier<@Nullable String> domain,
            LoginListener journal,
            InstantSource clock) {}

    public AdminAuthenticator(Dependencies with, SingleSignOn singleSignOn) {
        this.singleSignOn = singleSignOn;
        this.callers = with.callers();
        this.journal = with.journal();
        this.passwords =
                new HttpPasswordVerifier(with.mechanisms(), with.callers().operators(), with.domain(), with.journal());
        this.sessions = new WebSessionStore(with.tables(), with.serving(), with.clock());
        this.serving = with.serving();
        this.errors = JsonResponses::error;
    }

    private AdminAuthenticator(AdminAuthenticator original, ErrorFormat errors) {
        this.callers = original.callers;
        this.journal = original.journal;
        this.passwords = original.passwords;
        this.sessions = original.sessions;
        this.serving = original.serving;
        this.singleSignOn = original.singleSignOn;
        this.errors = errors;
    }

    /**
     * Returns an authenticator that shares this one's sessions and rate limits, but reports errors in {@code format}
     * instead of JSON.
     */
    public AdminAuthenticator withErrorFormat(ErrorFormat format) {
        return new AdminAuthenticator(this, format);
    }

    /** Runs {@code then} if the caller has the required permission, and returns an error response otherwise. */
    public CompletionStage<HttpRouteResponse> authorize(
            HttpRequest request,
            ConsoleCommand.Permission needed,
            Function<AdminPrincipal, CompletionStage<HttpRouteResponse>> then) {
        return authorize(request, needed, "log in as an administrator", then);
    }

    /**
     * Authorizes a request, with a custom message for missing credentials.
     *
     * @param missingCredentialsMessage the error message for a request without credentials
     */
    public CompletionStage<HttpRouteResponse> authorize(
            HttpRequest request,
            ConsoleCommand.Permission needed,
            String missingCredentialsMessage,
            Function<AdminPrincipal, CompletionStage<HttpRouteResponse>> then) {
        String authorization = request.header(HttpHeaderNames.AUTHORIZATION);
        String token = authorization == null ? token(request) : null;
        AdminPrincipal signedIn = authorization == null ? singleSignOn.administrator(request) : null;
        if (authorization == null && token == null && signedIn == null) {
            return HttpRoute.now(HttpPasswordVerifier.unauthorized(request, errors, missingCredentialsMessage));
        }
        if (CsrfGuard.isCrossSite(request, authorization == null)) {
            return HttpRoute.now(crossSiteError());
        }
        Function<AdminPrincipal, CompletionStage<HttpRouteResponse>> admitted = caller -> {
            request.reserve().run();
            return caller.right().covers(needed) ? then.apply(caller) : HttpRoute.now(readOnlyError(caller));
        };
        if (authorization == null) {
            WebSessionStore.Session session = token == null ? null : sessions.find(token);
            SessionEnd end = token == null || session == null ? SessionEnd.EXPIRED : endOf(session, token, request);
            AdminPrincipal caller = session == null || end != null ? signedIn : callers.find(session.jid());
            return caller == null
                    ? refuseEnded(request, Objects.requireNonNullElse(end, SessionEnd.REMOVED))
                    : admitted.apply(caller);
        }
        String[] credentials = basic(authorization);
        return credentials.length < 2
                ? HttpRoute.now(HttpPasswordVerifier.unauthorized(
                        request, errors, "the Authorization header must use the Basic scheme"))
                : check(request, credentials[0], credentials[1], admitted);
    }

    private CompletionStage<HttpRouteResponse> check(
            HttpRequest request,
            String user,
            String password,
            Function<AdminPrincipal, CompletionStage<HttpRouteResponse>> then) {
        return passwords.check(request, user, password, errors, account -> {
            AdminPrincipal caller = callers.find(account);
            // An operator's password was chosen for the administration, but a user's may be older than the role.
            String weakness =
                    caller != null && account.indexOf('@') >= 0 ? SecretStrength.refusal(account, password) : null;
            if (weakness != null) {
                journal.refused(request.client(), account, "weak-password", weakness + " (HTTPS)");
                return HttpRoute.now(errors.error(
                        HttpResponseStatus.FORBIDDEN,
                        weakness
                                + (callers.passwords().isExternal(account)
                                        ? ". Change it in the LDAP directory"
                                        : ". To change it, run \"xmpp user passwd " + account + "\" on a node")));
            }
            return caller != null
                    ? then.apply(caller)
                    : HttpRoute.now(errors.error(
                            HttpResponseStatus.FORBIDDEN,
                            account + " is not an administrator; to make it one, run \"xmpp admin add " + account
                                    + "\" on the console of a node"));
        });
    }

    /** Returns the answer to a caller who may only read, and has asked for a change. */
    public HttpRouteResponse readOnlyError(AdminPrincipal caller) {
        return errors.error(
                HttpResponseStatus.FORBIDDEN,
                caller.name() + " has read-only access and cannot make changes or see secrets: its role is "
                        + caller.role().label());
    }

    /**
     * Returns the user name and password, or fewer than two elements if the header is not valid Basic authentication.
     */
    private static String[] basic(String authorization) {
        if (!authorization.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
            return new String[0];
        }
        try {
            byte[] decoded = Base64.getDecoder()
                    .decode(authorization.substring(BASIC.length()).trim());
            return new String(decoded, StandardCharsets.UTF_8).split(":", 2);
        } catch (IllegalArgumentException notBase64) {
            return new String[0];
        }
    }

    /** Starts a session and sets its cookie in the response. */
    CompletionStage<HttpRouteResponse> logIn(HttpRequest request, String user, String password) {
        if (CsrfGuard.isCrossSite(request, false)) {
            return HttpRoute.now(crossSiteError());
        }
        return check(request, user, password, caller -> {
            if (caller.role() == Operator.Role.API) {
                return HttpRoute.now(errors.error(
                        HttpResponseStatus.FORBIDDEN,
                        caller.name() + " is an API account and must send its password with each request"));
            }
            journal.admitted(request.client(), caller.name(), request.secure());
            SessionBinding binding = new SessionBinding(BrowserKey.digest(request), callers.roleVersion(caller.name()));
            return sessions.begin(
                            caller.name(), callers.passwordVersion(caller.name()), binding, SessionOrigin.of(request))
                    .thenApply(newSession -> JsonResponses.of(HttpResponseStatus.OK, json -> {
                                writeCaller(caller, json);
                                if (!newSession.replicated()) {
                                    json.writeStringProperty(
                                            "note",
                                            "the session could not be replicated, so you are logged in on this node only");
                                }
                            })
                            .withCookie(name(request), newSession.token(), WebSessionStore.LIFETIME, SameSite.Strict));
        });
    }

    /** Writes the caller's name and role for the web page. */
    private static void writeCaller(AdminPrincipal caller, JsonGenerator json) {
        json.writeBooleanProperty("success", true);
        json.writeStringProperty("user", caller.name());
        json.writeStringProperty("role", caller.role().label());
    }

    /** Ends the request's sessions, whether a password or single sign-on has started them. */
    CompletionStage<HttpRouteResponse> logOut(HttpRequest request) {
        return endPasswordSession(request).thenCompose(response -> singleSignOn.signOut(request, response));
    }

    private CompletionStage<HttpRouteResponse> endPasswordSession(HttpRequest request) {
        String token = token(request);
        if (token == null) {
            return HttpRoute.now(loggedOut(request));
        }
        return CsrfGuard.isCrossSite(request, true)
                ? HttpRoute.now(crossSiteError())
                : sessions.endInBrowser(token)
                        .handle((done, failed) -> failed == null ? loggedOut(request) : logoutNotCommitted(request));
    }

    private static HttpRouteResponse loggedOut(HttpRequest request) {
        return JsonResponses.of(HttpResponseStatus.OK, json -> json.writeBooleanProperty("success", true))
                .withCookie(name(request), "", Duration.ZERO, SameSite.Strict);
    }

    /**
     * Returns the error response for a logout that the cluster could not commit. The response clears the browser's
     * cookie, but the session remains valid for anyone who has a copy of that cookie.
     */
    private HttpRouteResponse logoutNotCommitted(HttpRequest request) {
        return errors.error(
                        HttpResponseStatus.SERVICE_UNAVAILABLE,
                        "this browser is logged out, but the cluster could not record the logout; the "
                                + "session expires after " + WebSessionStore.LIFETIME.toHours()
                                + " hours, or immediately if you change the password")
                .withCookie(name(request), "", Duration.ZERO, SameSite.Strict);
    }

    /** Returns why an unexpired session has ended, or null if it is valid. */
    private @Nullable SessionEnd endOf(WebSessionStore.Session session, String token, HttpRequest request) {
        String account = session.jid();
        SessionBinding binding = SessionBinding.of(token);
        if (isLoggedOut(token, request)) {
            return SessionEnd.LOGGED_OUT;
        }
        if (callers.isDisabled(account)) {
            return SessionEnd.DISABLED;
        }
        if (callers.find(account) == null) {
            return SessionEnd.REMOVED;
        }
        if (!callers.passwordVersion(account).equals(session.password())) {
            return SessionEnd.PASSWORD;
        }
        return binding.role().isEmpty() || binding.role().equals(callers.roleVersion(account)) ? null : SessionEnd.ROLE;
    }

    private static boolean isLoggedOut(String token, HttpRequest request) {
        return !SessionBinding.of(token).browser().equals(BrowserKey.digest(request));
    }

    private CompletionStage<HttpRouteResponse> refuseEnded(HttpRequest request, SessionEnd end) {
        return HttpRoute.now(HttpPasswordVerifier.unauthorized(request, errors, end.message())
                .with(JsonResponses.REASON_HEADER, end.label()));
    }

    /**
     * Describes the caller to a page that has just been opened. If its browser has logged out while no node could be reached,
     * this completes that logout.
     */
    CompletionStage<HttpRouteResponse> describeCaller(HttpRequest request) {
        String token = token(request);
        // After a failure, the session stays unusable for this browser, and the next page tries again.
        CompletionStage<Void> ended = token != null && isLoggedOut(token, request) && serving.getAsBoolean()
                ? sessions.end(token).exceptionally(uncommitted -> null)
                : CompletableFuture.completedFuture(null);
        return ended.thenCompose(done -> authorize(
                request,
                ConsoleCommand.Permission.LOOK,
                caller -> HttpRoute.now(JsonResponses.of(HttpResponseStatus.OK, json -> writeCaller(caller, json)))));
    }

    private HttpRouteResponse crossSiteError() {
        return errors.error(HttpResponseStatus.FORBIDDEN, CsrfGuard.REFUSAL);
    }

    private static @Nullable String token(HttpRequest request) {
        return BrowserKey.cookie(request, name(request));
    }

    /**
     * Returns the cookie name. It includes the port because browsers send a cookie to all ports of a host, each of
     * which may belong to a different node.
     */
    private static String name(HttpRequest request) {
        HostAndPort host = HostAndPort.fromString(request.host());
        return "__Host-trestle" + (host.hasPort() ? "-" + host.getPort() : "");
    }
}
