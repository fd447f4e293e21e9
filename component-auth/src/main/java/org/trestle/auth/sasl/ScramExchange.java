package org.trestle.auth.sasl;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.ScramReply;
import org.trestle.auth.scram.ScramServer;

/** Adapts SCRAM to SASL. An empty initial response is answered with an empty challenge. */
final class ScramExchange implements SaslExchange {

    private enum Awaited {
        INITIAL,
        FIRST,
        LAST,
        NOTHING
    }

    private final ScramServer server;
    private final Credentials credentials;
    private final LoginRateLimiter attempts;
    private final SaslConnectionProperties channel;
    private Awaited awaited = Awaited.INITIAL;
    private String jid = "";

    ScramExchange(
            ScramServer server, Credentials credentials, LoginRateLimiter attempts, SaslConnectionProperties channel) {
        this.server = server;
        this.credentials = credentials;
        this.attempts = attempts;
        this.channel = channel;
    }

    @Override
    public CompletionStage<SaslStep> respond(byte[] response) {
        if (awaited == Awaited.INITIAL && response.length == 0) {
            awaited = Awaited.FIRST;
            return CompletableFuture.completedFuture(new SaslStep.Challenge(new byte[0]));
        }
        return switch (awaited) {
            case INITIAL, FIRST -> CompletableFuture.completedFuture(answer(server.first(response)));
            case LAST -> last(response);
            case NOTHING ->
                CompletableFuture.completedFuture(
                        new SaslStep.Failure(LoginRefusal.MALFORMED, "this exchange is over; begin a new one"));
        };
    }

    @Override
    public SaslStep.Failure abandoned() {
        SaslStep.Failure plain = SaslExchange.super.abandoned();
        if (awaited != Awaited.LAST) {
            return plain;
        }
        String hint = server.hasDowngradeProtection()
                ? "; if it rejects the attribute of XEP-0474, as Strophe.js 1.6 does, upgrade it, or set"
                        + " trestle.clients.scram-downgrade-protection = false"
                : "";
        return new SaslStep.Failure(plain.cause(), plain.text() + hint, jid.isEmpty() ? null : jid);
    }

    /**
     * Handles the client-final-message. The rate limit applies here, because only this step tells a peer whether its
     * password is correct. A generated password cannot be guessed, so it passes at the limit too.
     */
    private CompletionStage<SaslStep> last(byte[] response) {
        LoginRateLimiter.Attempt attempt =
                attempts.begin(channel.peer(), channel.edge(), jid, credentials.passwordTag(jid), null);
        awaited = Awaited.NOTHING;
        return attempt.acquire().handle((acquired, tooMany) -> {
            if (tooMany != null) {
                return new SaslStep.Failure(LoginRefusal.UNAVAILABLE, "the server is busy; try again in a moment", jid);
            }
            return acquired ? checkAndCount(attempt, response) : checkAtLimit(attempt, response);
        });
    }

    private SaslStep checkAndCount(LoginRateLimiter.Attempt attempt, byte[] response) {
        LoginRefusal refusal = LoginRefusal.UNAVAILABLE;
        try {
            ScramReply reply = server.last(response);
            refusal = reply instanceof ScramReply.Refused refused ? refused.cause() : null;
            return answer(reply);
        } finally {
            attempt.finish(refusal);
        }
    }

    private SaslStep checkAtLimit(LoginRateLimiter.Attempt attempt, byte[] response) {
        if (server.lastIfGenerated(response) instanceof ScramReply.Proven proven) {
            return answer(proven);
        }
        attempt.refuse();
        return SaslStep.Failure.of(LoginRefusal.TOO_MANY_FAILURES, jid);
    }

    private SaslStep answer(ScramReply reply) {
        awaited = Awaited.NOTHING;
        return switch (reply) {
            case ScramReply.ServerFirst first -> {
                awaited = Awaited.LAST;
                jid = first.jid();
                yield new SaslStep.Challenge(first.message());
            }
            case ScramReply.Proven proven ->
                SaslStep.Success.byPassword(proven.message(), proven.username(), server.passwordVersion());
            case ScramReply.Refused refused ->
                new SaslStep.Failure(refused.cause(), refused.text(), jid.isEmpty() ? null : jid);
        };
    }
}
