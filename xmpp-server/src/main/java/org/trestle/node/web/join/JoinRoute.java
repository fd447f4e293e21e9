package org.trestle.node.web.join;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.net.http.HttpAnswer;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.node.web.body.JsonResponses;
import org.trestle.node.web.body.JsonRoute;
import org.trestle.node.web.body.RequestBodyParser;

/**
 * Serves {@code /api/join}, which finds the call bridge that hosts a call and creates a guest account. A rejected guest
 * receives only a generic cause and a case number; the log records the exact cause under that number.
 */
public final class JoinRoute implements JsonRoute {
    /** The lifetime of a guest account. */
    static final Duration GUEST_LIFETIME = Duration.ofHours(12);

    private static final Logger LOG = LoggerFactory.getLogger(JoinRoute.class);
    private static final String JOIN = "/api/join";
    private static final int MAX_BODY_BYTES = 4096;
    private static final int PASSWORD_BYTES = 24;
    private static final long GUEST_ID_BOUND = 1_000_000_000_000L;

    private final CallLocator search;
    private final Accounts accounts;
    private final FailoverHosts others;
    private final Supplier<Instant> clock;
    private final JoinRateLimiter limits;
    private final SecureRandom random = new SecureRandom();

    public JoinRoute(
            CallLocator search,
            Accounts accounts,
            FailoverHosts others,
            Supplier<Instant> clock,
            LongSupplier nanoTime) {
        this.search = search;
        this.accounts = accounts;
        this.others = others;
        this.clock = clock;
        this.limits = new JoinRateLimiter(nanoTime);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(JOIN) || path.equals(JoinFailureReport.PATH);
    }

    @Override
    public int maxBodyBytes() {
        return MAX_BODY_BYTES;
    }

    @Override
    public CompletionStage<HttpAnswer> answer(HttpRequest request) {
        if (!request.method().equals("POST")) {
            return HttpRoute.now(JsonResponses.wrongMethod(request.method(), "POST"));
        }
        try {
            Map<String, List<String>> fields = RequestBodyParser.of(request);
            return request.path().equals(JOIN)
                    ? join(request, CallLookupRequest.of(fields, guest()))
                    : HttpRoute.now(logFailureReport(request, JoinFailureReport.of(fields)));
        } catch (IllegalArgumentException unreadable) {
            return HttpRoute.now(
                    JsonResponses.error(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage())));
        }
    }

    private String guest() {
        return String.format(Locale.ROOT, "guest%012d", random.nextLong(GUEST_ID_BOUND));
    }

    private HttpAnswer logFailureReport(HttpRequest request, JoinFailureReport report) {
        if (!limits.begin(request.client().getAddress()).tryAcquire(JoinFailureReport.PATH)) {
            return rateLimited(request, report.number());
        }
        LOG.warn("join case={} peer={}: {}", report.number(), peer(request), report.description());
        return JsonResponses.of(HttpResponseStatus.OK, json -> json.writeBooleanField("success", true));
    }

    private CompletionStage<HttpAnswer> join(HttpRequest request, CallLookupRequest lookup) {
        CaseNumber number = CaseNumber.next(random);
        LoginRateLimiter.Attempt attempt = limits.begin(request.client().getAddress());
        if (!attempt.tryAcquire(JOIN)) {
            return HttpRoute.now(rateLimited(request, number));
        }
        return search.ask(lookup).thenCompose(answers -> {
            if (!answers.isEmpty() && answers.get(0).kind() == CallLookupResponse.Kind.WELCOME) {
                return admit(request, number, lookup, answers.get(0));
            }
            JoinRejection refusal = JoinRejection.of(answers);
            if (refusal == JoinRejection.CALL) {
                attempt.failed();
            }
            return HttpRoute.now(refuse(request, number, refusal, JoinRejection.describe(lookup, answers)));
        });
    }

    private CompletionStage<HttpAnswer> admit(
            HttpRequest request, CaseNumber number, CallLookupRequest lookup, CallLookupResponse call) {
        String guest = lookup.guest() + "@" + CallLookupRequest.domain(call.bridge());
        byte[] bytes = new byte[PASSWORD_BYTES];
        random.nextBytes(bytes);
        String password = Base64.getUrlEncoder().encodeToString(bytes);
        Instant end = clock.get().plus(GUEST_LIFETIME);
        return accounts.addGuest(guest, password, end).handle((account, failed) -> {
            if (failed != null) {
                Throwable cause = failed.getCause() == null ? failed : failed.getCause();
                return refuse(
                        request,
                        number,
                        JoinRejection.SERVICE,
                        "could not create the guest account: " + cause.getMessage());
            }
            LOG.info("join case={} peer={}: {} is admitted to {}", number, peer(request), guest, call.call());
            return JsonResponses.of(HttpResponseStatus.OK, json -> {
                json.writeBooleanField("success", true);
                json.writeStringField("case", number.toString());
                json.writeStringField("call", call.call());
                json.writeStringField("name", call.text());
                json.writeStringField("user", guest);
                json.writeStringField("password", password);
                json.writeStringField("until", end.toString());
                json.writeArrayFieldStart("others");
                for (String host : others.seenFrom(request)) {
                    json.writeString(host);
                }
                json.writeEndArray();
            });
        });
    }

    private static String peer(HttpRequest request) {
        return request.client().getHostString();
    }

    /** This has its own log statement, so that the log's rate limit for it does not hide the causes of other refusals. */
    private static HttpAnswer rateLimited(HttpRequest request, CaseNumber number) {
        LOG.warn(
                "join case={} peer={} refused: it has asked more often than the rate limit per address allows",
                number,
                peer(request));
        return response(number, JoinRejection.TOO_OFTEN);
    }

    private static HttpAnswer refuse(HttpRequest request, CaseNumber number, JoinRejection refusal, String reason) {
        LOG.warn("join case={} peer={} refused: {}", number, peer(request), reason);
        return response(number, refusal);
    }

    private static HttpAnswer response(CaseNumber number, JoinRejection refusal) {
        return JsonResponses.of(refusal.status(), json -> {
            json.writeBooleanField("success", false);
            json.writeStringField("case", number.toString());
            json.writeStringField("cause", refusal.code());
            json.writeStringField("error", refusal.message());
        });
    }
}
