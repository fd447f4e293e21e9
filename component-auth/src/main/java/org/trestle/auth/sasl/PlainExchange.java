package org.trestle.auth.sasl;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.scram.PasswordVerdict;
import org.trestle.auth.scram.PlaintextPasswordVerifier;
import org.trestle.base.prep.CredentialNormalizer;

/** PLAIN (RFC 4616). The password goes through the same derivation whether the account exists or not. */
final class PlainExchange implements SaslExchange {
    private static final Logger LOG = LoggerFactory.getLogger(PlainExchange.class);

    private final String domain;
    private final PlaintextPasswordVerifier check;
    private final LoginRateLimiter.Attempt attempt;
    private boolean challengeSent;
    private boolean over;

    PlainExchange(String domain, PlaintextPasswordVerifier check, LoginRateLimiter.Attempt attempt) {
        this.domain = domain;
        this.check = check;
        this.attempt = attempt;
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
        if (!attempt.tryAcquire(jid)) {
            return CompletableFuture.completedFuture(SaslStep.Failure.of(LoginRefusal.TOO_MANY_FAILURES, jid));
        }
        return check.check(jid, password)
                .thenApply(verdict -> outcome(username, verdict))
                .exceptionally(failure -> busy(jid, failure));
    }

    private SaslStep outcome(String username, PasswordVerdict verdict) {
        LoginRefusal refusal = verdict.refusal();
        if (refusal == LoginRefusal.DIRECTORY_UNAVAILABLE) {
            attempt.cancelled();
        } else if (refusal != null && refusal.isGuess()) {
            attempt.failed();
        } else {
            attempt.succeeded();
        }
        return refusal == null
                ? new SaslStep.Success(
                        new byte[0], username, verdict.until(), false, verdict.passwordVersion(), verdict.allowsToken())
                : SaslStep.Failure.of(refusal, account(username));
    }

    private String account(String username) {
        return domain.isEmpty() ? username : username + "@" + domain;
    }

    private SaslStep busy(String jid, Throwable failure) {
        attempt.cancelled();
        LOG.debug("cannot check a password now", failure);
        return new SaslStep.Failure(LoginRefusal.UNAVAILABLE, "the server is busy; try again in a moment", jid);
    }

    private static CompletionStage<SaslStep> failed(LoginRefusal cause, String text) {
        return CompletableFuture.completedFuture(new SaslStep.Failure(cause, text));
    }
}
