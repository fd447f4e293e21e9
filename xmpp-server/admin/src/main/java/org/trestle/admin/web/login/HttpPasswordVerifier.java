package org.trestle.admin.web.login;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.sasl.SaslConnectionProperties;
import org.trestle.auth.sasl.SaslExchange;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.sasl.SaslStep;
import org.trestle.auth.scram.ChannelBindings;
import org.trestle.auth.scram.DevicePassword;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.stream.LoginListener;

/** Verifies passwords through SASL PLAIN, and so shares the threads, rate limits and login journal of XMPP streams. */
final class HttpPasswordVerifier {
    private final SaslMechanisms mechanisms;
    private final OperatorAccountStore operators;
    private final Supplier<@Nullable String> domain;
    private final LoginListener journal;

    /** The verifications in flight. Concurrent requests with the same credentials count as one login. */
    private final Map<LoginCredentials, CompletableFuture<SaslStep>> inFlight = new ConcurrentHashMap<>();

    private record LoginCredentials(InetAddress from, String domain, String local, String password) {
        @Override
        public String toString() {
            return "LoginCredentials[" + local + "]";
        }
    }

    /** @param domain the default domain for user names without one */
    HttpPasswordVerifier(
            SaslMechanisms mechanisms,
            OperatorAccountStore operators,
            Supplier<@Nullable String> domain,
            LoginListener journal) {
        this.mechanisms = mechanisms;
        this.operators = operators;
        this.domain = domain;
        this.journal = journal;
    }

    /**
     * Calls {@code then} with the account if the password is correct, and returns an error response otherwise. A name
     * without a domain refers to the operator account of that name if there is one, and otherwise to a user of the
     * primary domain.
     */
    CompletionStage<HttpRouteResponse> check(
            HttpRequest request,
            String user,
            String password,
            ErrorFormat errors,
            Function<String, CompletionStage<HttpRouteResponse>> then) {
        Jid jid = Jid.parse(user);
        String local = jid == null || jid.local() == null ? user : jid.local();
        String accountDomain = jid == null || jid.local() == null ? accountDomain(user) : jid.domain();
        LoginCredentials attempt = new LoginCredentials(request.client().getAddress(), accountDomain, local, password);
        return verify(attempt).thenCompose(step -> {
            if (step instanceof SaslStep.Success success) {
                if (!DevicePassword.idOf(success.passwordVersion()).isEmpty()) {
                    // A password that is stored on a phone must not bypass the provider's checks, such as a second
                    // factor.
                    return HttpRoute.now(
                            errors.error(
                                    HttpResponseStatus.FORBIDDEN,
                                    "a device password is valid only for XMPP clients; use single sign-on, or an operator account"));
                }
                return then.apply(
                        accountDomain.isEmpty() ? success.username() : success.username() + "@" + accountDomain);
            }
            return HttpRoute.now(refused(request, step, errors));
        });
    }

    /** Returns the domain for a bare name, or the empty string for an operator account. */
    private String accountDomain(String name) {
        String primary = operators.find(name) == null ? domain.get() : null;
        return primary == null ? "" : primary;
    }

    private CompletionStage<SaslStep> verify(LoginCredentials attempt) {
        CompletableFuture<SaslStep> fresh = new CompletableFuture<>();
        CompletableFuture<SaslStep> present = inFlight.putIfAbsent(attempt, fresh);
        if (present != null) {
            return present;
        }
        SaslConnectionProperties channel =
                new SaslConnectionProperties(true, false, ChannelBindings.NONE, List.of(), attempt.from());
        SaslExchange exchange = mechanisms.start("PLAIN", mechanisms.offer(attempt.domain(), channel));
        if (exchange == null) {
            throw new IllegalStateException("PLAIN is not offered on a secured channel");
        }
        byte[] message = ("\0" + attempt.local() + "\0" + attempt.password()).getBytes(StandardCharsets.UTF_8);
        exchange.respond(message).thenAccept(step -> {
            inFlight.remove(attempt);
            fresh.complete(step);
        });
        return fresh;
    }

    private HttpRouteResponse refused(HttpRequest request, SaslStep step, ErrorFormat errors) {
        if (!(step instanceof SaslStep.Failure failure)) {
            return unauthorized(request, errors, "the user name or the password is wrong");
        }
        LoginRefusal cause = failure.cause();
        String detail = cause.description().isEmpty() ? failure.text() : cause.description();
        journal.refused(request.client(), failure.account(), cause.label(), detail + " (HTTPS)");
        return switch (cause) {
            case TOO_MANY_FAILURES -> errors.error(HttpResponseStatus.TOO_MANY_REQUESTS, failure.text());
            case UNAVAILABLE -> errors.error(HttpResponseStatus.SERVICE_UNAVAILABLE, failure.text());
            case DISABLED, EXPIRED -> errors.error(HttpResponseStatus.FORBIDDEN, failure.text());
            default -> unauthorized(request, errors, LoginRefusal.WRONG_PASSWORD.peerText());
        };
    }

    /**
     * Returns a 401 response. The WWW-Authenticate header is omitted for Trestle's own pages, which have a login form,
     * because it would make the browser open a password dialog.
     */
    static HttpRouteResponse unauthorized(HttpRequest request, ErrorFormat errors, String message) {
        HttpRouteResponse answer = errors.error(HttpResponseStatus.UNAUTHORIZED, message);
        return request.header(CsrfGuard.CSRF_HEADER) != null
                ? answer
                : answer.with(HttpHeaderNames.WWW_AUTHENTICATE, "Basic realm=\"Trestle\", charset=\"UTF-8\"");
    }
}
