package org.trestle.auth.scram;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.LoginRefusal;

/** Looks up the SCRAM keys of accounts. */
@FunctionalInterface
public interface Credentials {
    /** No {@linkplain #hasGeneratedPassword generated password} or device password is shorter. */
    int MIN_GENERATED_PASSWORD_CHARS = 20;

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
     * An account that may not log in, and the reason. Its SCRAM keys are included so that the password can still be
     * verified: the reason is sent only to a client that knows the password.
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
     * Returns the hash functions for which SCRAM can be offered. A client chooses the strongest mechanism on offer and
     * does not try another, so an account must not be offered one for which it has no key.
     *
     * @param jid the bare JID that the client has announced in its stream header, or null if it has announced none
     */
    default Set<ScramHash> hashes(String domain, @Nullable String jid) {
        return EnumSet.allOf(ScramHash.class);
    }

    /**
     * Returns opaque values that identify the account's current password, such as one per SCRAM key. Each value stays
     * in the list until the password is changed or the account is deleted. The list is empty if the account cannot log
     * in with a password.
     */
    default List<String> passwordVersions(String jid) {
        ScramKeys keys = keys(jid);
        return keys == null
                ? List.of()
                : keys.all().stream().map(ScramKey::version).toList();
    }

    /**
     * Returns a number that changes with the account's own password. It computes no digest, whose duration would reveal
     * that the account exists.
     */
    default int passwordTag(String jid) {
        if (isExternal(jid)) {
            return passwordVersions(jid).hashCode();
        }
        ScramKeys keys = keys(jid);
        return keys == null || keys.all().isEmpty()
                ? 0
                : Arrays.hashCode(keys.all().get(0).serverKey());
    }

    /** Returns the account's further passwords, which share the salts of {@code own}, the account's own keys. */
    default List<DevicePassword> devicePasswords(String jid, ScramKeys own) {
        return List.of();
    }

    /** Returns the keys of the account's earlier passwords that share the salts of {@code own}. They permit no login. */
    default List<ScramKeys> replacedPasswords(String jid, ScramKeys own) {
        return List.of();
    }

    /** Returns whether the server has chosen the account's own password at random, so that it cannot be guessed. */
    default boolean hasGeneratedPassword(String jid) {
        return false;
    }

    /** Returns whether an external account source, such as a directory, manages the account's password. */
    default boolean isExternal(String jid) {
        return false;
    }

    /**
     * Checks a password with an external account source, such as a directory. Returns null if the account has no such
     * source. The stage fails if the source cannot be asked.
     */
    default @Nullable CompletionStage<PasswordVerdict> verifyExternally(String jid, String password) {
        return null;
    }

    /**
     * Asks the store to derive and save the SCRAM keys that the account still lacks for this password
     * ({@link KeyDerivation#complete}). Call it after a successful login. Does not block.
     *
     * @param password the prepared password
     */
    default void addMissingKeys(String jid, String password) {}

    /** Lets the store judge the strength of a password that a login has just presented. Does not block. */
    default void ratePassword(String jid, String passwordVersion, String password) {}

    /**
     * Stores a SCRAM key for a hash function for which the account has none. The key is not stored if the password has
     * changed since {@code passwordVersion} was read.
     */
    default CompletionStage<Void> addKey(String jid, String passwordVersion, ScramKey key) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException("these credentials are read-only"));
    }
}
