package org.trestle.feature.calls.join;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.web.body.JsonResponses;
import org.trestle.admin.web.body.JsonRoute;
import org.trestle.admin.web.body.RequestBodyParser;
import org.trestle.admin.web.pages.BrowserFailoverHosts;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.attempts.GuestUsernames;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.HandlerPolicy;
import org.trestle.base.budget.RequestCost;
import org.trestle.feature.calls.live.AdmissionResult.Admitted;
import org.trestle.feature.calls.live.AdmissionResult.Denied;
import org.trestle.feature.calls.live.CallAdmission;
import org.trestle.feature.calls.live.CallAdmission.JoinCredentials;
import org.trestle.feature.calls.space.JoinPageImage;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.net.http.HttpRequest;
import org.trestle.net.http.HttpRoute;
import org.trestle.net.http.HttpRouteResponse;
import tools.jackson.core.JsonGenerator;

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
    private static final String LOOKUP = "/api/join/lookup";
    private static final String INVITED = "/invited.sf";
    private static final Pattern LINK_PART = Pattern.compile("[A-Za-z0-9._-]{1,100}");
    private static final int MAX_BODY_BYTES = 4096;
    private static final int PASSWORD_BYTES = 24;

    private final CallLocator search;
    private final BridgeChooser chooser;
    private final CallAdmission admission;
    private final Supplier<@Nullable String> domain;
    private final Accounts accounts;
    private final BrowserFailoverHosts others;
    private final Supplier<Instant> clock;
    private final JoinPageSettings page;
    private final JoinLimits limits;
    private final SecureRandom random = new SecureRandom();

    /** @param domain supplies the primary XMPP domain, to which the guests of spaces belong */
    public JoinRoute(
            CallLocator search,
            BridgeChooser chooser,
            CallAdmission admission,
            JoinPageSettings page,
            Supplier<@Nullable String> domain,
            Accounts accounts,
            BrowserFailoverHosts others,
            Supplier<Instant> clock,
            LongSupplier nanoTime) {
        this.search = search;
        this.chooser = chooser;
        this.admission = admission;
        this.domain = domain;
        this.accounts = accounts;
        this.others = others;
        this.clock = clock;
        this.page = page;
        this.limits = new JoinLimits(admission::passcodeTarget, nanoTime);
    }

    @Override
    public HandlerPolicy policy() {
        return AccessRule.EVERYONE.costing(RequestCost.KEY_DERIVATION);
    }

    @Override
    public boolean serves(String path) {
        return path.equals(JOIN)
                || path.equals(POLICY)
                || path.equals(INVITED)
                || path.equals(JoinFailureReport.PATH)
                || path.equals(LOOKUP)
                || JoinPageSettings.imageAt(path) != null;
    }

    @Override
    public int maxBodyBytes() {
        return MAX_BODY_BYTES;
    }

    @Override
    public CompletionStage<HttpRouteResponse> answer(HttpRequest request) {
        JoinPageImage image = JoinPageSettings.imageAt(request.path());
        if (image != null || request.path().equals(POLICY) || request.path().equals(INVITED)) {
            if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
                return HttpRoute.now(JsonResponses.wrongMethod(request.method(), "GET"));
            }
            if (image != null) {
                return HttpRoute.now(page.image(image, request));
            }
            return HttpRoute.now(request.path().equals(POLICY) ? policy(request) : redirectInvitation(request));
        }
        if (!request.method().equals("POST")) {
            return HttpRoute.now(JsonResponses.wrongMethod(request.method(), "POST"));
        }
        try {
            Map<String, List<String>> fields = RequestBodyParser.of(request);
            return switch (request.path()) {
                case JOIN -> join(request, fields);
                case LOOKUP -> HttpRoute.now(lookUp(request, fields));
                default -> HttpRoute.now(logFailureReport(request, JoinFailureReport.of(fields)));
            };
        } catch (IllegalArgumentException unreadable) {
            return HttpRoute.now(
                    JsonResponses.error(HttpResponseStatus.BAD_REQUEST, String.valueOf(unreadable.getMessage())));
        }
    }

    private HttpRouteResponse logFailureReport(HttpRequest request, JoinFailureReport report) {
        if (!limits.admitsRequest(JoinFailureReport.PATH, request.peer())) {
            return rateLimited(request, report.number());
        }
        LOG.warn("join case={} peer={}: {}", report.number(), peer(request), report.description());
        return JsonResponses.of(HttpResponseStatus.OK, json -> json.writeBooleanProperty("success", true));
    }

    /** Names the meeting of a join link, without starting a call or creating an account. */
    private HttpRouteResponse lookUp(HttpRequest request, Map<String, List<String>> fields) {
        ErrorReferenceNumber number = ErrorReferenceNumber.next(random);
        JoinCredentials link = new JoinCredentials(
                CallLookupRequest.of(fields, "").call(), "", CallLookupRequest.field(fields, "secret"));
        if (link.secret().isEmpty()) {
            throw new IllegalArgumentException("\"secret\" must be the secret of a join link");
        }
        JoinLimits.Guess guess =
                link.hasUnguessableSecret() ? JoinLimits.Guess.NONE : limits.reserveGuess(request.peer(), link);
        if (guess == null) {
            return rateLimited(request, number);
        }
        MeetingSpace space = admission.find(link);
        String objection = space == null ? "no space has this call ID" : admission.objection(space, link, null);
        if (space == null || objection != null) {
            if (!limits.admitsRequest(LOOKUP, request.peer())) {
                return rateLimited(request, number);
            }
            return refuse(
                    request,
                    number,
                    JoinRejection.CALL,
                    "a link to " + loggedId(link.id()) + " was opened, but " + objection);
        }
        guess.refund();
        return JsonResponses.of(HttpResponseStatus.OK, json -> {
            json.writeBooleanProperty("success", true);
            json.writeStringProperty("name", space.displayName());
            json.writeBooleanProperty("waitingRoom", admission.hasWaitingRoom(space));
        });
    }

    private CompletionStage<HttpRouteResponse> join(HttpRequest request, Map<String, List<String>> fields) {
        ErrorReferenceNumber number = ErrorReferenceNumber.next(random);
        CallLookupRequest lookup = CallLookupRequest.of(fields, GuestUsernames.generate(random));
        JoinCredentials credentials =
                new JoinCredentials(lookup.call(), lookup.passcode(), CallLookupRequest.field(fields, "secret"));
        MeetingSpace space = admission.find(credentials);
        boolean validLink = space != null && admission.admitsWithoutGuess(space, credentials, null);
        if (!validLink && credentials.hasUnguessableSecret() && !limits.hasSpareGuess(request.peer())) {
            // Asking the call bridges for the link's call ID is a guess. Outdated links must leave most guesses to
            // people who type.
            return HttpRoute.now(
                    refuse(request, number, JoinRejection.CALL, "the link to " + lookup.call() + " is not valid"));
        }
        JoinLimits.Guess guess = validLink ? JoinLimits.Guess.NONE : limits.reserveGuess(request.peer(), credentials);
        if (guess == null) {
            return HttpRoute.now(rateLimited(request, number));
        }
        String objection = space == null ? null : admission.objection(space, credentials, null);
        if (space != null && objection == null) {
            guess.refund();
            return joinSpace(
                    request,
                    number,
                    space,
                    lookup.guest() + "@" + domain.get(),
                    admission.grant(space, credentials, null));
        }
        if (!limits.admitsRequest(JOIN, request.peer())) {
            return HttpRoute.now(rateLimited(request, number));
        }
        long askedAtIndex = admission.appliedIndex();
        // If the call ID belongs to a space that has refused the guest, still query the call bridges, exactly as for an
        // unknown call ID. The guest then cannot learn from the response or its timing that the space exists.
        CompletionStage<List<CallLookupResponse>> lookedUp = admission.policy().allowsIdEntry()
                ? search.ask(lookup).thenCompose(answers -> chooser.choose(lookup.call(), answers))
                : CompletableFuture.completedFuture(List.of());
        return lookedUp.thenCompose(answers -> {
            if (!answers.isEmpty() && answers.get(0).kind() == CallLookupResponse.Kind.WELCOME) {
                if (objection == null) {
                    guess.refund();
                }
                CallLookupResponse call = answers.get(0);
                String guestDomain = search.guestDomain(call.bridge());
                String guest = lookup.guest() + "@" + guestDomain;
                return createGuest(
                        request,
                        number,
                        guest,
                        call.call(),
                        call.text(),
                        null,
                        () -> admission.recordBridgeGuest(
                                guest, call.call(), lookup.element(guestDomain), askedAtIndex));
            }
            boolean mayBeGuess = admission.hasSpaces() || !admission.policy().allowsIdEntry();
            JoinRejection refusal = answers.isEmpty() && mayBeGuess ? JoinRejection.CALL : JoinRejection.of(answers);
            if (objection == null
                    && refusal != JoinRejection.CALL
                    && !(refusal == JoinRejection.SERVICE && mayBeGuess)) {
                guess.refund();
            }
            String reason = objection != null
                    ? "the space " + loggedId(lookup.call()) + " exists, but " + objection
                    : answers.isEmpty() && mayBeGuess
                            ? "no space has the call ID " + lookup.call()
                            : JoinRejection.describe(lookup, answers);
            return HttpRoute.now(refuse(request, number, refusal, reason));
        });
    }

    /** The role audit can read the log, so that must not have a call ID which admits by itself. */
    private String loggedId(String typed) {
        MeetingSpace space = admission.find(new JoinCredentials(typed, "", ""));
        return space == null || space.openCallIds().isEmpty() ? typed : space.publicId();
    }

    private CompletionStage<HttpRouteResponse> joinSpace(
            HttpRequest request, ErrorReferenceNumber number, MeetingSpace space, String guest, String grant) {
        return admission.admit(space, guest, grant, request.peer().network()).thenCompose(result -> {
            if (result instanceof Admitted admitted) {
                return createGuest(
                        request,
                        number,
                        guest,
                        admitted.jid(),
                        admitted.name(),
                        admitted,
                        () -> admission.recordGuest(guest, space, grant));
            }
            Denied denied = (Denied) result;
            return HttpRoute.now(refuse(
                    request,
                    number,
                    JoinRejection.of(denied.reason()),
                    "the space " + space.publicId() + " exists, but " + denied.detail()));
        });
    }

    /**
     * Creates the guest account and builds the response to the join request.
     *
     * @param admitted the guest's admission to a space; null for a call on a third-party bridge
     * @param recordOrigin runs once the account exists, and before the guest learns its password
     */
    private CompletionStage<HttpRouteResponse> createGuest(
            HttpRequest request,
            ErrorReferenceNumber number,
            String guest,
            String call,
            String name,
            @Nullable Admitted admitted,
            Supplier<CompletionStage<?>> recordOrigin) {
        if (!limits.admitsGuest(request.peer(), call)) {
            return HttpRoute.now(rateLimited(request, number));
        }
        byte[] bytes = new byte[PASSWORD_BYTES];
        random.nextBytes(bytes);
        String password = Base64.getUrlEncoder().encodeToString(bytes);
        Instant end = clock.get().plus(GUEST_LIFETIME);
        return accounts.addGuest(guest, password, end)
                .thenCompose(account -> recordOrigin.get())
                .handle((recorded, failed) -> {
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
                        json.writeBooleanProperty("success", true);
                        json.writeStringProperty("case", number.toString());
                        json.writeStringProperty("call", call);
                        json.writeStringProperty("name", name);
                        json.writeStringProperty("user", guest);
                        json.writeStringProperty("password", password);
                        json.writeStringProperty("until", end.toString());
                        if (admitted != null) {
                            json.writeStringProperty("nickname", admitted.nickname());
                            json.writeStringProperty("instance", admitted.instance());
                            json.writeStringProperty("ticket", admitted.ticket());
                        }
                        writeOthers(json, request);
                    });
                });
    }

    private void writeOthers(JsonGenerator json, HttpRequest request) {
        json.writeArrayPropertyStart("others");
        for (String host : others.seenFrom(request)) {
            json.writeString(host);
        }
        json.writeEndArray();
    }

    /** Returns what the join page needs: the operator's settings, the XMPP domain, and the failover hosts. */
    private HttpRouteResponse policy(HttpRequest request) {
        return JsonResponses.of(HttpResponseStatus.OK, json -> {
            json.writeBooleanProperty("success", true);
            page.write(json);
            json.writeStringProperty("domain", domain.get());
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
                "join case={} peer={} refused: it has exceeded the rate limit of its network, or guessed at a passcode that others have guessed at too often",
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
            json.writeBooleanProperty("success", false);
            json.writeStringProperty("case", number.toString());
            json.writeStringProperty("cause", refusal.code());
            json.writeStringProperty("error", refusal.message());
        });
    }
}
