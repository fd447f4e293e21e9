package org.trestle.feature.oidc;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;

/** A person could not be signed in or confirmed. The message is for the operator, and contains no secret. */
final class SignInFailure extends Exception {
    private static final long serialVersionUID = 1L;

    /** The message that the person sees. */
    enum Reason {
        /** No provider is configured. */
        OFF,
        /** The provider cannot be reached, or its answer is invalid. */
        PROVIDER,
        /** The provider has refused the person, the code or the refresh token. */
        DENIED,
        /** The browser has not started this sign-in, or has taken too long. */
        EXPIRED,
        /** The provider has not confirmed the new login that a logout requires. */
        LOGIN,
        /** The person lacks the required role. */
        ROLE,
        /** The claims contain no usable user name. */
        NAME,
        /** An account that does not belong to the person has the user name. */
        TAKEN,
        /** The operator has disabled the account. */
        DISABLED,
        /** A limit is reached, or the cluster cannot commit. */
        BUSY;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final Reason reason;

    SignInFailure(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    SignInFailure(Reason reason, String message, Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    Reason reason() {
        return reason;
    }

    String description() {
        return String.valueOf(getMessage());
    }

    /** Quotes text that the provider or a browser has chosen. */
    static String quoted(@Nullable String untrusted) {
        return TerminalEscaper.quoted(String.valueOf(untrusted), 255);
    }
}
