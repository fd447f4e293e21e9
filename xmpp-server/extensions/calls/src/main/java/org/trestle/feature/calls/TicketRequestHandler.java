package org.trestle.feature.calls;

import java.security.SecureRandom;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.GuessLimiter;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.feature.calls.join.CallRates;
import org.trestle.feature.calls.live.AdmissionResult;
import org.trestle.feature.calls.live.CallAdmission;
import org.trestle.feature.calls.live.CallAdmission.JoinCredentials;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.IqHandler;
import org.trestle.xmpp.feature.IqRequest;

/**
 * Handles {@code <admit/>} requests, which return a signed ticket for entering a call. A signed-in user can request a
 * first ticket for a space, and any participant can renew a ticket. Guests can only renew here; they get their first
 * ticket over HTTP, where attempts are rate limited per IP address. Thread-safe.
 */
final class TicketRequestHandler implements IqHandler {
    private static final Logger log = LoggerFactory.getLogger(TicketRequestHandler.class);
    private static final int MAX_VALUE_CHARS = 100;
    private static final StanzaError RATE_LIMITED =
            StanzaError.of(Condition.POLICY_VIOLATION, "too many attempts; wait a minute");

    private final FeatureServices services;
    private final CallAdmission admission;
    private final KeyedRateLimiter requests;
    private final GuessLimiter guesses;
    private final GuessLimiter passcodes;

    TicketRequestHandler(FeatureServices services, SecureRandom random) {
        this.services = services;
        this.admission = new CallAdmission(services.cluster(), services.callBridges(), services.timers()::now, random);
        this.requests = new KeyedRateLimiter(CallRates.TICKET_REQUESTS, services.timers()::nanos);
        this.guesses = new GuessLimiter(CallRates.WRONG_CALL_CREDENTIALS, services.timers()::nanos);
        this.passcodes = new GuessLimiter(CallRates.WRONG_PASSCODES, services.timers()::nanos);
    }

    @Override
    public void handle(IqRequest request) {
        String ticket = request.element().attribute("ticket");
        if (!(request.iq().from() instanceof FullJid from)
                || !services.accounts().exists(from.bare().toString())
                || (ticket == null
                        && services.accounts().isTemporary(from.bare().toString()))) {
            request.refuse(StanzaError.of(Condition.NOT_AUTHORIZED, "sign in, or join as a guest at /join"));
            return;
        }
        String account = from.bare().toString();
        if (!requests.tryAcquire(account)) {
            request.refuse(RATE_LIMITED);
            return;
        }
        if (ticket != null) {
            // A renewal does not count as a guess, because a ticket's signature cannot be guessed.
            admission.renew(ticket, account).thenAccept(result -> answer(request, result));
            return;
        }
        JoinCredentials credentials =
                new JoinCredentials(value(request, "call"), value(request, "passcode"), value(request, "secret"));
        MeetingSpace space = admission.find(credentials);
        if (space != null && admission.admitsWithoutGuess(space, credentials, account)) {
            admit(request, space, credentials, account);
            return;
        }
        KeyedRateLimiter.Reservation guess = guesses.reserve(account, credentials.guessedValue());
        if (guess == null) {
            request.refuse(RATE_LIMITED);
            return;
        }
        String target = admission.passcodeTarget(credentials);
        KeyedRateLimiter.Reservation passcode =
                target == null ? null : passcodes.reserve(target, credentials.guessedValue());
        if (target != null && passcode == null) {
            guess.refund();
            request.refuse(RATE_LIMITED);
            return;
        }
        String objection = space == null ? "no such space" : admission.objection(space, credentials, account);
        if (space == null || objection != null) {
            log.warn("join user={} refused: {}", account, objection);
            request.refuse(error(AdmissionResult.Reason.CREDENTIALS));
            return;
        }
        guess.refund();
        if (passcode != null) {
            passcode.refund();
        }
        admit(request, space, credentials, account);
    }

    private void admit(IqRequest request, MeetingSpace space, JoinCredentials credentials, String account) {
        admission
                .admit(space, account, admission.grant(space, credentials, account), account)
                .thenAccept(result -> {
                    if (result instanceof AdmissionResult.Denied denied) {
                        log.warn("join user={} space={} refused: {}", account, space.publicId(), denied.detail());
                    } else {
                        log.info("join user={}: admitted to the space {}", account, space.publicId());
                    }
                    answer(request, result);
                });
    }

    /**
     * Returns an attribute of the request, or an empty string. An overlong value is truncated to one character more
     * than {@link #MAX_VALUE_CHARS}, so that it still matches no valid value.
     */
    private static String value(IqRequest request, String name) {
        String value = Objects.requireNonNullElse(request.element().attribute(name), "");
        return value.substring(0, Math.min(value.length(), MAX_VALUE_CHARS + 1));
    }

    private static void answer(IqRequest request, AdmissionResult result) {
        if (result instanceof AdmissionResult.Admitted admitted) {
            request.answer(Element.of("call", CallProtocol.NAMESPACE)
                    .attribute("jid", admitted.jid())
                    .attribute("name", admitted.name())
                    .attribute("instance", admitted.instance())
                    .attribute("nickname", admitted.nickname())
                    .attribute("ticket", admitted.ticket())
                    .build());
        } else if (result instanceof AdmissionResult.Denied denied) {
            request.refuse(error(denied.reason()));
        }
    }

    private static StanzaError error(AdmissionResult.Reason reason) {
        return switch (reason) {
            case CREDENTIALS ->
                StanzaError.of(Condition.NOT_AUTHORIZED, "the call ID, the passcode or the ticket is wrong");
            case FULL -> StanzaError.of(Condition.RESOURCE_CONSTRAINT, "this call is full");
            case LOCKED -> StanzaError.of(Condition.NOT_ALLOWED, "this call is locked");
            case REMOVED -> StanzaError.of(Condition.FORBIDDEN, "a moderator has removed you from this call");
            case ENDED -> StanzaError.of(Condition.GONE, "this call has ended");
            case UNAVAILABLE ->
                StanzaError.of(Condition.RECIPIENT_UNAVAILABLE, "calls cannot be joined at the moment; try again");
        };
    }
}
