package org.trestle.auth.sasl;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;

/** The server's reply to a client's response. */
public sealed interface SaslStep {

    /** The exchange continues. {@code data} is the server's challenge before base64 encoding, and may be empty. */
    record Challenge(byte[] data) implements SaslStep {}

    /**
     * The client has authenticated.
     *
     * @param data additional data with success (RFC 6120 section 6.4.6), or empty
     * @param username the account's normalised local part
     * @param until when the credential expires, or null if it does not
     * @param byToken whether the token in its URL authenticated it
     * @param passwordVersion identifies the password from which the client's credential derives, or is empty if there is
     *     none; a FAST token is valid only as long as that password
     * @param allowsToken whether the client may obtain a FAST token
     */
    record Success(
            byte[] data,
            String username,
            @Nullable Instant until,
            boolean byToken,
            String passwordVersion,
            boolean allowsToken)
            implements SaslStep {
        /** Creates the result of a successful login whose credential is not derived from a password. */
        public Success(byte[] data, String username, @Nullable Instant until, boolean byToken) {
            this(data, username, until, byToken, "", false);
        }

        /** Creates the result of a successful login with a password or a FAST token. */
        public static Success byPassword(byte[] data, String username, String passwordVersion) {
            return new Success(data, username, null, false, passwordVersion, true);
        }

        /** Creates the result of a successful login that did not use a token in the connection URL. */
        public Success(byte[] data, String username, @Nullable Instant until) {
            this(data, username, until, false);
        }

        /** Creates the result of a successful login whose credential does not expire. */
        public Success(byte[] data, String username) {
            this(data, username, null);
        }
    }

    /**
     * The attempt has failed.
     *
     * @param cause the actual reason, for the operator; the peer receives only its condition
     * @param text the text for the peer, which never reveals whether the account exists
     * @param account the bare JID that the peer claimed, if it got that far; the account need not exist
     */
    record Failure(
            LoginRefusal cause, String text, @Nullable String account) implements SaslStep {

        /** Creates a failure for which the account is not known yet. */
        public Failure(LoginRefusal cause, String text) {
            this(cause, text, null);
        }

        /** Creates a failure with the cause's default text. */
        public static Failure of(LoginRefusal cause, @Nullable String account) {
            return new Failure(cause, cause.peerText(), account);
        }

        /** Returns the name of the SASL failure condition (RFC 6120 section 6.5). */
        public String condition() {
            return cause.condition();
        }

        /**
         * Returns whether the peer has failed too often, so that the stream is closed with {@code policy-violation}.
         */
        public boolean last() {
            return cause == LoginRefusal.TOO_MANY_FAILURES;
        }
    }
}
