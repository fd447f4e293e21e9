package org.trestle.auth.sasl;

import org.trestle.auth.attempts.AnonymousLoginLimiter;

/** The settings of a server on which no domain admits anonymous users. */
public final class NoAnonymousLogins {
    private NoAnonymousLogins() {}

    public static AccountSaslMechanisms.Anonymous settings() {
        return new AccountSaslMechanisms.Anonymous(
                domain -> false, new AnonymousLoginLimiter(AnonymousLoginLimiter.Limits.DEFAULT, System::nanoTime));
    }
}
