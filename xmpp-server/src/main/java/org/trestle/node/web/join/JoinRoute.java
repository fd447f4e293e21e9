package org.trestle.node.web.join;

import com.fasterxml.jackson.core.JsonGenerator;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import org.trestle.node.web.body.JsonResponses;
import org.trestle.node.web.body.JsonRoute;
import org.trestle.node.web.body.RequestBodyParser;
import org.trestle.xmpp.feature.calls.live.AdmissionResult.Admitted;
import org.trestle.xmpp.feature.calls.live.AdmissionResult.Denied;
import org.trestle.xmpp.feature.calls.live.CallAdmission;
import org.trestle.xmpp.feature.calls.live.CallAdmission.JoinCredentials;
import org.trestle.xmpp.feature.calls.space.GuestPolicy;
import org.trestle.xmpp.feature.calls.space.MeetingSpace;

/**
 * Serves {@code /api/join}, which admits a guest to a space, or to a call on a third-party bridge, and creates a guest
 * account. A rejected guest receives only a generic cause and a case number;
 * the log records the exact cause under that number.
 */
public final class JoinRoute implements JsonRoute {
    /** The lifetime of a guest account. */
    static final Duration GUEST_LIFETIME = Duration.ofHours(12);

    private static final Logger LOG = LoggerFactory.getLogger(JoinRoute.class);
    private static final String JOIN = "/api/join";
    private static final String POLICY = "/api/join/policy";
    private static final String INVITED = "/invited.sf";
    private static final Pattern LINK_PART = Pattern.compile("[A-Za-z0-9._-]{1,100}");
    private static final int MAX_BODY_BYTES = 4096;
    private static final int PASSWORD_BYTES = 24;
    private static final long GUEST_ID_BOUND = 1_000_000_000_000L;

    private final CallLocator search;
    private final CallAdmission admission;
    private final Supplier<@Nullable String> domain;
    private final Accounts accounts;
    private final BrowserFailoverHosts others;
    private final Supplier<Instant> clock;
    private final JoinRateLimiter limits;
    private final SecureRandom random = new SecureRandom();

    /** @param domain supplies the primary XMPP domain, to which the guests of spaces belong */
    public JoinRoute(
            CallLocator search,
            CallAdmission admission,
            Supplier<@Nullable String> domain,
            Accounts accounts,
            BrowserFailoverHosts others,
            Supplier<Instant> clock,
            LongSupplier nanoTime) {
        this.search = search;
        this.admission = admission;
        this.domain = domain;
        this.accounts = accounts;
        this.others = others;
        this.clock = clock;
        this.limits = new JoinRateLimiter(nanoTime);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(JOIN) || path.equals(POLICY) || path.equals(INVITED) || path.equals(JoinFailureReport.PATH);
    }

    @Override
    public int maxBodyBytes() {
        return MAX_BODY_BYTES;
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        if (request.path().equals(POLICY) || request.path().equals(INVITED)) {
            if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
                return HttpRoute.now(JsonResponses.wrongMethod(request.method(), "GET"));
            }
            return HttpRoute.now(request.path().equals(POLICY) ? policy(request) : redirectInvitation(request));
        }
        if (!request.method().equals("POST")) {
            return HttpRoute.now(JsonResponses.wrongMethod(request.method(), "POST"));
        }
        try {
            Map<String, List<String>> fields = RequestBodyParser.of(request);
            return request.path().equals(JOIN)
                    ? join(request, fields)
                    : HttpRoute.now(logFailureReport(request, JoinFailureReport.of(fields)));
        } catch (IllegalArgumentException unreadable) {
            return HttpRoute.now(
                    JsonResponses.error(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage())));
        }
    }

    private String guest() {
        return String.format(Locale.ROOT, "guest%012d", random.nextLong(GUEST_ID_BOUND));
    }

    private HttpRouteResponse logFailureReport(HttpRequest request, JoinFailureReport report) {
        if (!limits.begin(request.peer()).tryAcquire(JoinFailureReport.PATH)) {
            return rateLimited(request, report.number());
        }
        LOG.warn("join case={} peer={}: {}", report.number(), peer(request), report.description());
        return JsonResponses.of(HttpResponseStatus.OK, json -> json.writeBooleanField("success", true));
    }

    private CompletionStage<HttpRouteResponse> join(HttpRequest request, Map<String, List<String>> fields) {
        ErrorReferenceNumber number = ErrorReferenceNumber.next(random);
        LoginRateLimiter.Attempt attempt = limits.begin(request.peer());
        if (!attempt.tryAcquire(JOIN)) {
            return HttpRoute.now(rateLimited(request, number));
        }
        CallLookupRequest lookup = CallLookupRequest.of(fields, guest());
        JoinCredentials credentials =
                new JoinCredentials(lookup.call(), lookup.passcode(), CallLookupRequest.field(fields, "secret"));
        MeetingSpace space = admission.find(credentials);
        String objection = space == null ? null : admission.objection(space, credentials, null);
        if (space != null && objection == null) {
            return joinSpace(request, number, space, lookup.guest() + "@" + domain.get());
        }
        if (objection != null) {
            // Count the failure before the asynchronous lookup below, so that parallel guesses cannot exceed the rate
            // limit.
            attempt.failed();
        }
        // If the call ID belongs to a space that has refused the guest, still query the call bridges, exactly as for an
        // unknown call ID. The guest then cannot learn from the response or its timing that the space exists.
        CompletionStage<List<CallLookupResponse>> lookedUp =
                admission.policy().allowsIdEntry() ? search.ask(lookup) : CompletableFuture.completedFuture(List.of());
        return lookedUp.thenCompose(answers -> {
            if (!answers.isEmpty() && answers.get(0).kind() == CallLookupResponse.Kind.WELCOME) {
                CallLookupResponse call = answers.get(0);
                String guest = lookup.guest() + "@" + CallLookupRequest.domain(call.bridge());
                return createGuest(request, number, guest, call.call(), call.text(), null);
            }
            boolean mayBeGuess = admission.hasSpaces() || !admission.policy().allowsIdEntry();
            JoinRejection refusal = answers.isEmpty() && mayBeGuess ? JoinRejection.CALL : JoinRejection.of(answers);
            if (objection == null
                    && (refusal == JoinRejection.CALL || (refusal == JoinRejection.SERVICE && mayBeGuess))) {
                attempt.failed();
            }
            String reason = objection != null
                    ? "the space " + lookup.call() + " exists, but " + objection
                    : answers.isEmpty() && mayBeGuess
                            ? "no space has the call ID " + lookup.call()
                            : JoinRejection.describe(lookup, answers);
            return HttpRoute.now(refuse(request, number, refusal, reason));
        });
    }

    private CompletionStage<HttpRouteResponse> joinSpace(
            HttpRequest request, ErrorReferenceNumber number, MeetingSpace space, String guest) {
        return admission.admit(space, guest).thenCompose(result -> {
            if (result instanceof Admitted admitted) {
                return createGuest(request, number, guest, admitted.jid(), admitted.name(), admitted);
            }
            Denied denied = (Denied) result;
            return HttpRoute.now(refuse(
                    request,
                    number,
                    JoinRejection.of(denied.reason()),
                    "the space " + space.joinId() + " exists, but " + denied.detail()));
        });
    }

    /**
     * Creates the guest account and builds the response to the join request.
     *
     * @param admitted the guest's admission to a space; null for a call on a third-party bridge
     */
    private CompletionStage<HttpRouteResponse> createGuest(
            HttpRequest request,
            ErrorReferenceNumber number,
            String guest,
            String call,
            String name,
            @Nullable Admitted admitted) {
        if (!limits.admitsGuest(request.peer())) {
            return HttpRoute.now(rateLimited(request, number));
        }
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
            LOG.info("join case={} peer={}: {} is admitted to {}", number, peer(request), guest, call);
            return JsonResponses.of(HttpResponseStatus.OK, json -> {
                json.writeBooleanField("success", true);
                json.writeStringField("case", number.toString());
                json.writeStringField("call", call);
                json.writeStringField("name", name);
                json.writeStringField("user", guest);
                json.writeStringField("password", password);
                json.writeStringField("until", end.toString());
                if (admitted != null) {
                    json.writeStringField("nickname", admitted.nickname());
                    json.writeStringField("instance", admitted.instance());
                    json.writeStringField("ticket", admitted.ticket());
                }
                writeOthers(json, request);
            });
        });
    }

    private void writeOthers(JsonGenerator json, HttpRequest request) throws IOException {
        json.writeArrayFieldStart("others");
        for (String host : others.seenFrom(request)) {
            json.writeString(host);
        }
        json.writeEndArray();
    }

    /**
     * Returns the options that the join page needs: whether guests may enter a call ID, whether to offer sign-in, the
     * XMPP domain, and the failover hosts.
     */
    private HttpRouteResponse policy(HttpRequest request) {
        GuestPolicy policy = admission.policy();
        return JsonResponses.of(HttpResponseStatus.OK, json -> {
            json.writeBooleanField("success", true);
            json.writeBooleanField("callIds", policy.allowsIdEntry());
            json.writeBooleanField("signIn", policy.showSignIn());
            json.writeStringField("domain", domain.get());
            writeOthers(json, request);
        });
    }

    /** Redirects a guest link in the format of Cisco Meeting Server to the join page. */
    private static HttpRouteResponse redirectInvitation(HttpRequest request) {
        String id = request.parameter("id");
        String secret = request.parameter("secret");
        String target = "/join";
        if (id != null && LINK_PART.matcher(id).matches() && !id.startsWith(".")) {
            target += "/" + id + (secret != null && LINK_PART.matcher(secret).matches() ? "?secret=" + secret : "");
        }
        return HttpRouteResponse.empty(HttpResponseStatus.FOUND).with(HttpHeaderNames.LOCATION, target);
    }

    private static String peer(HttpRequest request) {
        return request.client().getHostString();
    }

    /**
     * Logs and refuses a request that exceeds the rate limit. It uses its own log statement because logging is rate
     * limited per statement. A flood of such requests then cannot suppress the log lines of other refusals.
     */
    private static HttpRouteResponse rateLimited(HttpRequest request, ErrorReferenceNumber number) {
        LOG.warn(
                "join case={} peer={} refused: it has asked more often than the rate limit per address allows",
                number,
                peer(request));
        return response(number, JoinRejection.TOO_OFTEN);
    }

    private static HttpRouteResponse refuse(
            HttpRequest request, ErrorReferenceNumber number, JoinRejection refusal, String reason) {
        LOG.warn("join case={} peer={} refused: {}", number, peer(request), reason);
        return response(number, refusal);
    }

    private static HttpRouteResponse response(ErrorReferenceNumber number, JoinRejection refusal) {
        return JsonResponses.of(refusal.status(), json -> {
            json.writeBooleanField("success", false);
            json.writeStringField("case", number.toString());
            json.writeStringField("cause", refusal.code());
            json.writeStringField("error", refusal.message());
        });
    }
}
