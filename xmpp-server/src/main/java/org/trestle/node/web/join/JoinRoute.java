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
import org.trestle.auth.attempts.Attempts;
import org.trestle.net.http.HttpAnswer;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.node.web.body.BodyFields;
import org.trestle.node.web.body.JsonAnswer;
import org.trestle.node.web.body.JsonRoute;

/**
 * Serves {@code /api/join}, which finds the call bridge that hosts a call and creates a guest account. A rejected guest
 * receives only a generic cause and a case number; the log records the exact cause under that number.
 */
public final class JoinRoute implements JsonRoute {
    /** The lifetime of a guest account. */
    static final Duration LIFE = Duration.ofHours(12);

    private static final Logger LOG = LoggerFactory.getLogger(JoinRoute.class);
    private static final String JOIN = "/api/join";
    private static final int CONTENT = 4096;
    private static final int PASSWORD_OCTETS = 24;
    private static final long GUESTS = 1_000_000_000_000L;

    private final CallSearch search;
    private final Accounts accounts;
    private final OtherNodes others;
    private final Supplier<Instant> clock;
    private final JoinLimits limits;
    private final SecureRandom random = new SecureRandom();

    public JoinRoute(
            CallSearch search, Accounts accounts, OtherNodes others, Supplier<Instant> clock, LongSupplier nanoTime) {
        this.search = search;
        this.accounts = accounts;
        this.others = others;
        this.clock = clock;
        this.limits = new JoinLimits(nanoTime);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(JOIN) || path.equals(Trouble.PATH);
    }

    @Override
    public int mostContent() {
        return CONTENT;
    }

    @Override
    public CompletionStage<HttpAnswer> answer(HttpRequest request) {
        if (!request.method().equals("POST")) {
            return HttpRoute.now(JsonAnswer.wrongMethod(request.method(), "POST"));
        }
        try {
            Map<String, List<String>> fields = BodyFields.of(request);
            return request.path().equals(JOIN)
                    ? join(request, CallQuestion.of(fields, guest()))
                    : HttpRoute.now(note(request, Trouble.of(fields)));
        } catch (IllegalArgumentException unreadable) {
            return HttpRoute.now(
                    JsonAnswer.error(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage())));
        }
    }

    private String guest() {
        return String.format(Locale.ROOT, "guest%012d", random.nextLong(GUESTS));
    }

    private HttpAnswer note(HttpRequest request, Trouble trouble) {
        if (!limits.begin(request.client().getAddress()).take(Trouble.PATH)) {
            return rateLimited(request, trouble.number());
        }
        LOG.warn("join case={} peer={}: {}", trouble.number(), peer(request), trouble.words());
        return JsonAnswer.of(HttpResponseStatus.OK, json -> json.writeBooleanField("success", true));
    }

    private CompletionStage<HttpAnswer> join(HttpRequest request, CallQuestion asked) {
        Case number = Case.next(random);
        Attempts.Try attempt = limits.begin(request.client().getAddress());
        if (!attempt.take(JOIN)) {
            return HttpRoute.now(rateLimited(request, number));
        }
        return search.ask(asked).thenCompose(answers -> {
            if (!answers.isEmpty() && answers.get(0).kind() == BridgeAnswer.Kind.WELCOME) {
                return welcome(request, number, asked, answers.get(0));
            }
            Refusal refusal = Refusal.of(answers);
            if (refusal == Refusal.CALL) {
                attempt.wrong();
            }
            return HttpRoute.now(refuse(request, number, refusal, Refusal.words(asked, answers)));
        });
    }

    private CompletionStage<HttpAnswer> welcome(
            HttpRequest request, Case number, CallQuestion asked, BridgeAnswer call) {
        String guest = asked.guest() + "@" + CallQuestion.domain(call.bridge());
        byte[] bytes = new byte[PASSWORD_OCTETS];
        random.nextBytes(bytes);
        String password = Base64.getUrlEncoder().encodeToString(bytes);
        Instant end = clock.get().plus(LIFE);
        return accounts.addGuest(guest, password, end).handle((account, failed) -> {
            if (failed != null) {
                Throwable cause = failed.getCause() == null ? failed : failed.getCause();
                return refuse(
                        request, number, Refusal.SERVICE, "could not create the guest account: " + cause.getMessage());
            }
            LOG.info("join case={} peer={}: {} is admitted to {}", number, peer(request), guest, call.call());
            return JsonAnswer.of(HttpResponseStatus.OK, json -> {
                json.writeBooleanField("success", true);
                json.writeStringField("case", number.toString());
                json.writeStringField("call", call.call());
                json.writeStringField("name", call.words());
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
    private static HttpAnswer rateLimited(HttpRequest request, Case number) {
        LOG.warn(
                "join case={} peer={} refused: it has asked more often than the rate limit per address allows",
                number,
                peer(request));
        return response(number, Refusal.TOO_OFTEN);
    }

    private static HttpAnswer refuse(HttpRequest request, Case number, Refusal refusal, String why) {
        LOG.warn("join case={} peer={} refused: {}", number, peer(request), why);
        return response(number, refusal);
    }

    private static HttpAnswer response(Case number, Refusal refusal) {
        return JsonAnswer.of(refusal.status(), json -> {
            json.writeBooleanField("success", false);
            json.writeStringField("case", number.toString());
            json.writeStringField("cause", refusal.word());
            json.writeStringField("error", refusal.told());
        });
    }
}
