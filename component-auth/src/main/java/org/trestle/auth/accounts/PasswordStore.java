package org.trestle.auth.accounts;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.DevicePassword;
import org.trestle.auth.scram.PasswordVerdict;
import org.trestle.auth.scram.ScramHash;
import org.trestle.auth.scram.ScramKey;
import org.trestle.auth.scram.ScramKeys;

/** The credentials of all accounts: of users by bare JID, and of management accounts by name. */
public record PasswordStore(Credentials users, Credentials operators, ExternalPasswordVerifier external)
        implements Credentials {

    private Credentials of(String account) {
        return account.indexOf('@') < 0 ? operators : users;
    }

    @Override
    public @Nullable ScramKeys keys(String account) {
        return of(account).keys(account);
    }

    @Override
    public @Nullable BlockedAccount blocked(String account) {
        return of(account).blocked(account);
    }

    @Override
    public void ratePassword(String account, String passwordVersion, String password) {
        of(account).ratePassword(account, passwordVersion, password);
    }

    @Override
    public void addMissingKeys(String account, String password) {
        of(account).addMissingKeys(account, password);
    }

    @Override
    public Set<ScramHash> hashes(String domain, @Nullable String jid) {
        return users.hashes(domain, jid);
    }

    @Override
    public List<DevicePassword> devicePasswords(String account, ScramKeys own) {
        return of(account).devicePasswords(account, own);
    }

    @Override
    public List<ScramKeys> replacedPasswords(String account, ScramKeys own) {
        return of(account).replacedPasswords(account, own);
    }

    @Override
    public boolean hasGeneratedPassword(String account) {
        return of(account).hasGeneratedPassword(account);
    }

    @Override
    public boolean isExternal(String account) {
        return of(account).isExternal(account);
    }

    @Override
    public List<String> passwordVersions(String account) {
        return of(account).passwordVersions(account);
    }

    @Override
    public @Nullable CompletionStage<PasswordVerdict> verifyExternally(String account, String password) {
        return account.indexOf('@') < 0 ? null : external.verify(account, password);
    }

    @Override
    public CompletionStage<Void> addKey(String account, String passwordVersion, ScramKey key) {
        return of(account).addKey(account, passwordVersion, key);
    }
}
