package org.trestle.auth.scram;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.attempts.LoginRefusal;

/** Verifies passwords that a client sends in plain text. */
public final class PlaintextPasswordVerifier {

    private final Credentials credentials;
    private final DecoyScramKeys decoys;
    private final KeyDerivation derivation;

    public PlaintextPasswordVerifier(Credentials credentials, DecoyScramKeys decoys, KeyDerivation derivation) {
        this.credentials = credentials;
        this.decoys = decoys;
        this.derivation = derivation;
    }

    /**
     * Checks a password. Takes equally long for a nonexistent
     * account. Fails if the queue is full or the account's row is unreadable.
     *
     * @param jid a normalised bare JID
     * @param password the prepared password
     */
    public CompletionStage<PasswordVerdict> check(String jid, String password) {
        CompletionStage<PasswordVerdict> external = credentials.verifyExternally(jid, password);
        if (external != null) {
            return external;
        }
        ScramKeys keys;
        Credentials.BlockedAccount closed;
        try {
            keys = credentials.keys(jid);
            closed = keys == null ? credentials.blocked(jid) : null;
        } catch (IllegalStateException unreadable) {
            return CompletableFuture.failedFuture(unreadable);
        }
        ScramKeys own = closed == null ? keys : closed.keys();
        List<DevicePassword> devices = own == null ? List.of() : credentials.devicePasswords(jid, own);
        if (!devices.isEmpty()) {
            // Nobody knows the own password of an account that has device passwords.
            return derivation.find(devices, password).thenApply(found -> {
                if (found.isEmpty()) {
                    return PasswordVerdict.refused(LoginRefusal.WRONG_PASSWORD);
                }
                return closed == null
                        ? PasswordVerdict.accepted(found.get().version())
                        : PasswordVerdict.refused(closed.reason().refusal());
            });
        }
        // The decoy is always computed, so that timing does not reveal whether the account exists.
        ScramKeys decoy = decoys.keys(jid);
        if (own == null) {
            return refuse(decoy, password);
        }
        List<ScramKeys> candidates = new ArrayList<>(List.of(own));
        candidates.addAll(credentials.replacedPasswords(jid, own));
        return derivation.indexOf(candidates, password).thenApply(index -> {
            if (index != 0) {
                return PasswordVerdict.refused(
                        index < 0 ? LoginRefusal.WRONG_PASSWORD : LoginRefusal.REPLACED_PASSWORD);
            }
            if (closed != null) {
                return PasswordVerdict.refused(closed.reason().refusal());
            }
            String version = own.all().get(0).version();
            credentials.ratePassword(jid, version, password);
            if (KeyDerivation.lacksKeys(own, password)) {
                credentials.addMissingKeys(jid, password);
            }
            return PasswordVerdict.accepted(version);
        });
    }

    /** Like {@link #check}, but accepts only a device password or a {@linkplain Credentials#hasGeneratedPassword generated one}. */
    public CompletionStage<PasswordVerdict> checkGenerated(String jid, String password) {
        List<DevicePassword> devices;
        try {
            if (credentials.hasGeneratedPassword(jid)) {
                return check(jid, password);
            }
            ScramKeys own = credentials.isExternal(jid) ? null : credentials.keys(jid);
            devices = own == null ? List.of() : credentials.devicePasswords(jid, own);
        } catch (IllegalStateException unreadable) {
            return CompletableFuture.failedFuture(unreadable);
        }
        if (devices.isEmpty()) {
            return refuse(decoys.keys(jid), password);
        }
        return derivation
                .find(devices, password)
                .thenApply(found -> found.map(device -> PasswordVerdict.accepted(device.version()))
                        .orElse(PasswordVerdict.refused(LoginRefusal.WRONG_PASSWORD)));
    }

    private CompletionStage<PasswordVerdict> refuse(ScramKeys decoy, String password) {
        return derivation.matches(decoy, password).thenApply(never -> PasswordVerdict.refused(LoginRefusal.NO_ACCOUNT));
    }
}
