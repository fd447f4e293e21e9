package org.trestle.auth.scram;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;

/** Looks up the SCRAM keys of accounts. */
@FunctionalInterface
public interface Credentials {

    /**
     * Returns an account's keys, or null if it does not exist or may not log in. Reads from memory and does not block.
     *
     * @param jid a normalised bare JID, or the name of a management account
     */
    @Nullable
    ScramKeys keys(String jid);

    /** The reason why an existing account may not log in. */
    enum BlockReason {
        /** An administrator has disabled the account. */
        DISABLED(LoginRefusal.DISABLED),
        /** The account has expired. */
        EXPIRED(LoginRefusal.EXPIRED);

        private final LoginRefusal refusal;

        BlockReason(LoginRefusal refusal) {
            this.refusal = refusal;
        }

        /** Returns the refusal for a client that has proved that it owns the account. */
        public LoginRefusal refusal() {
            return refusal;
        }
    }

    /**
     * An account that may not log in. Its keys are included, because a client that knows the password may learn the
     * reason.
     */
    record BlockedAccount(ScramKeys keys, BlockReason reason) {}

    /**
     * Returns the account if it exists but may not log in. Otherwise returns null, and {@link #keys} tells whether it
     * exists.
     */
    default @Nullable BlockedAccount blocked(String jid) {
        return null;
    }

    /**
     * Asks the store to add the keys for the SASLprep form of a password ({@link ScramKeys#alternate}). Call it after a
     * successful login if those keys are missing. Does not block.
     *
     * @param password the prepared password
     */
    default void addAlternateKeys(String jid, String password) {}
}
