package org.trestle.feature.oidc;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.cookie.CookieHeaderNames.SameSite;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.budget.ConcurrencyLimiter;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.feature.oidc.OidcProvider.PendingSignIn;
import org.trestle.feature.oidc.SignInFailure.Reason;
import org.trestle.feature.oidc.SignInHandler.Outcome;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.stream.LoginListener;

/**
 * Serves the two steps of the authorization code flow: the redirect to the provider, and the return from it. The browser keeps
 * the state between them, so it may return to any node that has the same host name.
 */
public final class SignInRoute implements HttpRoute {
    public static final LimitedRate SINGLE_SIGN_ON_REQUESTS = new LimitedRate(
            "single-sign-on-requests",
            RateLimit.oneEvery(Duration.ofMillis(200), 5000),
            "Redirects to the OpenID provider and returns from it, per network",
            "The page asks the person to try again later.");

    static final String START = "/sso/start";
    static final String CALLBACK = "/sso/callback";

    /** The page that explains a failure, and the default destination. */
    private static final String DEVICES = "/devices";

    /** The pages to which a sign-in may lead. No other site can be named. */
    private static final Pattern DESTINATION =
            Pattern.compile("/(devices|spaces|join(/[\\w.~%-]{0,100})?)?([?#][\\w.~%=&+/#?-]{0,500})?");

    private static final Pattern HOST = Pattern.compile("([A-Za-z0-9.-]{1,253}|\\[[0-9A-Fa-f:.]{2,45}])(:[0-9]{1,5})?");
    private static final Duration MAX_SIGN_IN_TIME = Duration.ofMinutes(15);
    private static final String CONSENT = "consent";
    private static final String TRIAL = "trial";
    private static final String LOGIN_AFTER = "login-after=";
    private static final int THREADS = 8;
    private static final int MAX_QUEUED = 2048;

    /** A step that has waited this long for a thread fails, so that a silent provider leaves no backlog. */
    private static final Duration MAX_QUEUE_TIME = Duration.ofSeconds(30);

    private static final Logger LOG = LoggerFactory.getLogger(SignInRoute.class);

    private final ProviderMonitor providers;
    private final SignInHandler handler;
    private final BrowserSessions sessions;
    private final ClusterKey clusterKey;
    private final LoginListener journal;
    private final EncryptedCookie pendingCookie;
    private final TrialLinks trials;
    private final Timers timers;
    private final KeyedRateLimiter requests;
    private final Executor executor = BoundedExecutors.create("oidc-sign-in", THREADS, MAX_QUEUED);
    private final ConcurrencyLimiter inProgress = new ConcurrencyLimiter(MAX_QUEUED / 2);

    SignInRoute(
            ProviderMonitor providers,
            SignInHandler handler,
            BrowserSessions sessions,
            ClusterKey clusterKey,
            LoginListener journal,
            Timers timers) {
        this.providers = providers;
        this.handler = handler;
        this.sessions = sessions;
        this.clusterKey = clusterKey;
        this.journal = journal;
        this.timers = timers;
        // The browser must send this cookie with the provider's redirect, so it cannot be strict.
        this.pendingCookie = new EncryptedCookie(
                "__Host-trestle-sso-pending", SameSite.Lax, MAX_SIGN_IN_TIME, clusterKey, timers::now);
        this.trials = new TrialLinks(clusterKey, timers);
        this.requests = new KeyedRateLimiter(SINGLE_SIGN_ON_REQUESTS, timers::nanos);
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.KEY_DERIVATION);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(START) || path.equals(CALLBACK);
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        if (!request.method().equals("GET")) {
            return HttpRoute.now(JsonResponses.wrongMethod(request.method(), "GET"));
        }
        if (request.path().equals(START)) {
            String wanted = request.parameter("return");
            String destination = wanted != null && DESTINATION.matcher(wanted).matches() ? wanted : DEVICES;
            String trial = request.parameter(TrialLinks.PARAMETER);
            if (trial != null && !trials.isValid(trial)) {
                return HttpRoute.now(page(
                        HttpResponseStatus.FORBIDDEN,
                        "This link is invalid or has expired. \"xmpp oidc test\" issues a new one.\n"));
            }
            return run(request, destination, trial != null, () -> start(request, destination, trial != null));
        }
        List<String> pending = pendingCookie.read(request);
        String state = request.parameter("state");
        if (pending.isEmpty()
                || state == null
                || !MessageDigest.isEqual(
                        state.getBytes(StandardCharsets.UTF_8), pending.get(0).getBytes(StandardCharsets.UTF_8))) {
            // The cookie stays, so that a forged link cannot disturb a sign-in that is in progress.
            return HttpRoute.now(failed(
                    request,
                    DEVICES,
                    new SignInFailure(
                            Reason.EXPIRED, "this browser has not started the sign-in, or has taken too long")));
        }
        String destination = pending.get(4);
        List<String> flags = pending.subList(5, pending.size());
        PendingSignIn started = new PendingSignIn(
                pending.get(0),
                pending.get(1),
                pending.get(2),
                pending.get(3),
                flags.contains(CONSENT),
                flags.contains(TRIAL),
                flags.stream()
                        .filter(flag -> flag.startsWith(LOGIN_AFTER))
                        .map(flag -> Instant.parse(flag.substring(LOGIN_AFTER.length())))
                        .findFirst()
                        .orElse(null));
        return run(request, destination, started.trial(), () -> finish(request, started, destination))
                .thenApply(response -> pendingCookie.isSetBy(response) ? response : pendingCookie.clear(response));
    }

    private interface Step {
        HttpRouteResponse run() throws SignInFailure, ConsoleException;
    }

    private CompletionStage<HttpRouteResponse> run(HttpRequest request, String destination, boolean trial, Step step) {
        String network = request.peer().network();
        if (!requests.tryAcquire(network) || !inProgress.tryAcquire(network)) {
            return HttpRoute.now(failed(
                    request, destination, new SignInFailure(Reason.BUSY, "too many sign-ins from this network")));
        }
        long queuedAt = timers.nanos();
        return BoundedExecutors.supply(executor, () -> {
                    try {
                        if (timers.nanos() - queuedAt > MAX_QUEUE_TIME.toNanos()) {
                            throw new SignInFailure(Reason.BUSY, "too many sign-ins are in progress");
                        }
                        return step.run();
                    } catch (SignInFailure failure) {
                        return trial
                                ? page(
                                        HttpResponseStatus.OK,
                                        TrialReport.HEADING + "\n\nResult: failed\nReason: " + failure.description()
                                                + "\n")
                                : failed(request, destination, failure);
                    } catch (ConsoleException failure) {
                        return failed(
                                request,
                                destination,
                                new SignInFailure(Reason.BUSY, String.valueOf(failure.getMessage()), failure));
                    }
                })
                .whenComplete((response, failure) -> inProgress.release(network))
                .exceptionally(failure -> {
                    boolean full = FailureCauses.cause(failure) instanceof RejectedExecutionException;
                    if (!full) {
                        LOG.error("single sign-on failed: internal error", failure);
                    }
                    return failed(
                            request,
                            destination,
                            new SignInFailure(
                                    Reason.BUSY, full ? "too many sign-ins are in progress" : "internal error"));
                });
    }

    private HttpRouteResponse start(HttpRequest request, String destination, boolean trial)
            throws SignInFailure, ConsoleException {
        OidcProvider provider = providers.current();
        if (!request.hasUsableHost() || !HOST.matcher(request.host()).matches()) {
            throw new SignInFailure(
                    Reason.PROVIDER, "the Host header is not usable for a redirect URI; a proxy must forward it");
        }
        Await.done(clusterKey.ensure(), Await.CHANGE_TIMEOUT);
        Instant loginAfter =
                !trial && provider.settings().requiresNewLogin() && LogoutStore.isMarked(request) ? timers.now() : null;
        // A forged Host header gains nothing, because the provider accepts only the redirect URIs that are registered
        // there.
        return toProvider(
                provider,
                PendingSignIn.create("https://" + request.host() + CALLBACK, false, trial, loginAfter),
                destination);
    }

    private HttpRouteResponse toProvider(OidcProvider provider, PendingSignIn pending, String destination) {
        return pendingCookie.set(
                redirect(provider.authorizationUrl(pending, timers.now())),
                List.of(
                        pending.state(),
                        pending.nonce(),
                        pending.verifier(),
                        pending.redirectUri(),
                        destination,
                        pending.consent() ? CONSENT : "",
                        pending.trial() ? TRIAL : "",
                        pending.loginAfter() == null ? "" : LOGIN_AFTER + pending.loginAfter()));
    }

    private HttpRouteResponse finish(HttpRequest request, PendingSignIn pending, String destination)
            throws SignInFailure, ConsoleException {
        OidcProvider provider = providers.current();
        String issuer = request.parameter("iss");
        if (issuer != null && !issuer.equals(provider.settings().issuer())) { // RFC 9207
            throw new SignInFailure(
                    Reason.PROVIDER, "the answer names another issuer: " + SignInFailure.quoted(issuer));
        }
        String code = request.parameter("code");
        if (code == null || code.isBlank()) {
            throw new SignInFailure(
                    Reason.DENIED,
                    "the provider answered with the error " + SignInFailure.quoted(request.parameter("error"))
                            + (request.parameter("error_description") == null
                                    ? ""
                                    : ": " + SignInFailure.quoted(request.parameter("error_description"))));
        }
        if (pending.trial()) {
            TrialReport report = handler.trial(provider, code, pending);
            return report == null
                    ? toProvider(provider, pending.againForConsent(), destination)
                    : page(HttpResponseStatus.OK, report.text());
        }
        return switch (handler.signIn(provider, code, pending)) {
            case Outcome.Revisit(PendingSignIn next) -> toProvider(provider, next, destination);
            case Outcome.SignedIn(String jid) -> admit(request, jid, destination);
        };
    }

    private HttpRouteResponse admit(HttpRequest request, String jid, String destination) throws ConsoleException {
        HttpRouteResponse response =
                Await.done(sessions.begin(request, jid, redirect(destination)), Await.CHANGE_TIMEOUT);
        journal.admitted(request.client(), jid, request.secure());
        return response;
    }

    private static HttpRouteResponse page(HttpResponseStatus status, String text) {
        return HttpRouteResponse.of(status, "text/plain; charset=utf-8", text)
                .with(HttpHeaderNames.CACHE_CONTROL, "no-store")
                .with("x-content-type-options", "nosniff");
    }

    private HttpRouteResponse failed(HttpRequest request, String destination, SignInFailure failure) {
        journal.refused(request.client(), null, "single-sign-on", failure.description());
        HttpRouteResponse response = redirect(DEVICES + "?problem="
                + failure.reason().label() + "&return=" + URLEncoder.encode(destination, StandardCharsets.UTF_8));
        // The next attempt then prompts for a login, which also works with a provider that ignores max_age.
        return failure.reason() == Reason.LOGIN ? LogoutStore.mark(response) : response;
    }

    private static HttpRouteResponse redirect(String location) {
        return HttpRouteResponse.empty(HttpResponseStatus.SEE_OTHER)
                .with(HttpHeaderNames.LOCATION, location)
                .with(HttpHeaderNames.CACHE_CONTROL, "no-store")
                .with("referrer-policy", "no-referrer");
    }
}
