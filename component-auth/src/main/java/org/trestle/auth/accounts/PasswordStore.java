package org.trestle.auth.accounts;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.ScramKeys;

/** The credentials of all accounts: of users by bare JID, and of management accounts by name. */
public record PasswordStore(Credentials users, Credentials operators) implements Credentials {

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
    public void addAlternateKeys(String account, String password) {
        of(account).addAlternateKeys(account, password);
    }
}
