package org.trestle.auth.sasl;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.PasswordVerdict;
import org.trestle.auth.scram.PlaintextPasswordVerifier;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.prep.CredentialNormalizer;

/** PLAIN (RFC 4616). The password goes through the same derivation whether the account exists or not. */
final class PlainExchange implements SaslExchange {
    private static final Logger LOG = LoggerFactory.getLogger(PlainExchange.class);

    private final String domain;
    private final PlaintextPasswordVerifier check;
    private final Credentials credentials;
    private final LoginRateLimiter attempts;
    private final SaslConnectionProperties channel;
    private boolean challengeSent;
    private boolean over;

    PlainExchange(
            String domain,
            PlaintextPasswordVerifier check,
            Credentials credentials,
            LoginRateLimiter attempts,
            SaslConnectionProperties channel) {
        this.domain = domain;
        this.check = check;
        this.credentials = credentials;
        this.attempts = attempts;
        this.channel = channel;
    }

    @Override
    public CompletionStage<SaslStep> respond(byte[] response) {
        if (over) {
            return failed(LoginRefusal.MALFORMED, "this exchange is over; begin a new one");
        }
        if (response.length == 0 && !challengeSent) {
            challengeSent = true;
            return CompletableFuture.completedFuture(new SaslStep.Challenge(new byte[0]));
        }
        over = true;
        PlainMessage message = PlainMessage.parse(response);
        return message == null ? failed(LoginRefusal.MALFORMED, "malformed PLAIN message") : verify(message);
    }

    private CompletionStage<SaslStep> verify(PlainMessage message) {
        String username;
        String password;
        try {
            username = CredentialNormalizer.username(message.username());
            password = CredentialNormalizer.password(message.password());
        } catch (IllegalArgumentException notValid) {
            return failed(LoginRefusal.MALFORMED, String.valueOf(notValid.getMessage()));
        }
        String jid = account(username);
        if (!message.authzid().isEmpty() && !CredentialNormalizer.isBareJid(message.authzid(), jid)) {
            return failed(LoginRefusal.OTHER_IDENTITY, "the authorization identity must be the authenticated account");
        }
        LoginRateLimiter.Attempt attempt =
                attempts.begin(channel.peer(), channel.edge(), jid, credentials.passwordTag(jid), password);
        CompletionStage<PasswordVerdict> checked = attempt.acquire()
                .thenCompose(acquired ->
                        acquired ? checkAndCount(attempt, jid, password) : checkAtLimit(attempt, jid, password));
        return checked.thenApply(verdict -> outcome(username, verdict)).exceptionally(failure -> busy(jid, failure));
    }

    /** Other logins may wait for this one, so it must finish even if the check throws. */
    private CompletionStage<PasswordVerdict> checkAndCount(
            LoginRateLimiter.Attempt attempt, String jid, String password) {
        return CompletableFuture.completedFuture(password)
                .thenCompose(given -> check.check(jid, given))
                .whenComplete((verdict, failure) ->
                        attempt.finish(failure == null ? verdict.refusal() : LoginRefusal.UNAVAILABLE));
    }

    /** Accepts only a generated password, which cannot be guessed. */
    private CompletionStage<PasswordVerdict> checkAtLimit(
            LoginRateLimiter.Attempt attempt, String jid, String password) {
        KeyedRateLimiter.Reservation cost =
                password.length() < Credentials.MIN_GENERATED_PASSWORD_CHARS ? null : attempt.reserveCheck();
        if (cost == null) {
            return CompletableFuture.completedFuture(refuse(attempt));
        }
        return check.checkGenerated(jid, password).thenApply(verdict -> {
            if (verdict.refusal() != null) {
                return refuse(attempt);
            }
            cost.refund();
            return verdict;
        });
    }

    private static PasswordVerdict refuse(LoginRateLimiter.Attempt attempt) {
        attempt.refuse();
        return PasswordVerdict.refused(LoginRefusal.TOO_MANY_FAILURES);
    }

    private SaslStep outcome(String username, PasswordVerdict verdict) {
        LoginRefusal refusal = verdict.refusal();
        return refusal == null
                ? new SaslStep.Success(
                        new byte[0], username, verdict.until(), false, verdict.passwordVersion(), verdict.allowsToken())
                : SaslStep.Failure.of(refusal, account(username));
    }

    private String account(String username) {
        return domain.isEmpty() ? username : username + "@" + domain;
    }

    private static SaslStep busy(String jid, Throwable failure) {
        LOG.debug("cannot check a password now", failure);
        return new SaslStep.Failure(LoginRefusal.UNAVAILABLE, "the server is busy; try again in a moment", jid);
    }

    private static CompletionStage<SaslStep> failed(LoginRefusal cause, String text) {
        return CompletableFuture.completedFuture(new SaslStep.Failure(cause, text));
    }
}
