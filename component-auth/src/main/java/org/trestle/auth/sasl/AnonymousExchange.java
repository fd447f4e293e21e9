package org.trestle.auth.sasl;

import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.auth.attempts.AnonymousLoginLimiter;
import org.trestle.auth.attempts.LoginRefusal;

/** ANONYMOUS (RFC 4505). Every client gets a generated name, and its trace information is discarded. */
final class AnonymousExchange implements SaslExchange {
    private final AnonymousLoginLimiter logins;
    private final @Nullable InetAddress peer;
    private final @Nullable String edge;

    AnonymousExchange(AnonymousLoginLimiter logins, @Nullable InetAddress peer, @Nullable String edge) {
        this.edge = edge;
        this.logins = logins;
        this.peer = peer;
    }

    @Override
    public CompletionStage<SaslStep> respond(byte[] trace) {
        return CompletableFuture.completedFuture(
                logins.tryAcquire(peer, edge)
                        ? new SaslStep.Success(new byte[0], AnonymousUsernames.next())
                        : SaslStep.Failure.of(LoginRefusal.TOO_MANY_ANONYMOUS, null));
    }
}
