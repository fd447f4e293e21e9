package org.trestle.auth.scram;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.attempts.LoginRefusal;

/** Verifies passwords that a client sends in plain text. */
public final class PasswordCheck {

    private final Credentials credentials;
    private final Decoys decoys;
    private final KeyDerivation derivation;

    public PasswordCheck(Credentials credentials, Decoys decoys, KeyDerivation derivation) {
        this.credentials = credentials;
        this.decoys = decoys;
        this.derivation = derivation;
    }

    /**
     * Returns the reason for refusing this login, or empty if it succeeds. Takes equally long for a nonexistent
     * account. Fails if the queue is full or the account's row is unreadable.
     *
     * @param jid a normalised bare JID
     * @param password the prepared password
     */
    public CompletionStage<Optional<LoginRefusal>> check(String jid, String password) {
        ScramKeys keys;
        Credentials.BlockedAccount closed;
        try {
            keys = credentials.keys(jid);
            closed = keys == null ? credentials.blocked(jid) : null;
        } catch (IllegalStateException unreadable) {
            return CompletableFuture.failedFuture(unreadable);
        }
        if (closed != null) {
            LoginRefusal bar = closed.reason().refusal();
            return derivation
                    .matches(closed.keys(), password)
                    .thenApply(fits -> Optional.of(fits ? bar : LoginRefusal.WRONG_PASSWORD));
        }
        // The decoy is always computed, so that timing does not reveal whether the account exists.
        ScramKeys decoy = decoys.keys(jid);
        return derivation.matches(keys == null ? decoy : keys, password).thenApply(fits -> {
            if (!fits || keys == null) {
                return Optional.of(keys == null ? LoginRefusal.NO_ACCOUNT : LoginRefusal.WRONG_PASSWORD);
            }
            if (KeyDerivation.lacksKeys(keys, password)) {
                credentials.addMissingKeys(jid, password);
            }
            return Optional.empty();
        });
    }
}
