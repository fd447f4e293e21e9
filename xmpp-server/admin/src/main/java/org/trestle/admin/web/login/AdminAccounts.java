package org.trestle.admin.web.login;

import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.GrantSource;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.ScramKeys;

/**
 * Looks up the accounts with administrative access: XMPP users who are administrators, and operator accounts.
 *
 * @param passwords the credentials of both kinds of account
 */
public record AdminAccounts(Accounts accounts, OperatorAccountStore operators, Credentials passwords) {

    /**
     * Returns the name and role of an account, or null if the account has no administrative access. A role that is on hold
     * counts, because {@link AdminAuthenticator} judges the password itself, which needs no quorum.
     */
    @Nullable
    AdminPrincipal find(String account) {
        if (account.indexOf('@') >= 0) {
            return accounts.isAdmin(account) || accounts.isAdminOnHold(account)
                    ? new AdminPrincipal(account, Operator.Role.ADMIN)
                    : null;
        }
        Operator operator = operators.find(account);
        return operator == null ? null : new AdminPrincipal(operator.name(), operator.role());
    }

    /**
     * Returns a value that changes whenever the password is changed or the account is recreated, because each generates
     * a new salt. It also changes when all logins of an XMPP account are revoked.
     */
    String passwordVersion(String account) {
        long generation = account.indexOf('@') < 0 ? 0 : accounts.revocations().minGeneration(account);
        return generation == 0 ? keyVersion(account) : keyVersion(account) + " " + generation;
    }

    /** Returns a value that changes whenever the account loses its role, and that does not return with the role. */
    String roleVersion(String account) {
        return Long.toString(
                account.indexOf('@') < 0
                        ? operators.version(account)
                        : accounts.revocations().endOf(account, GrantSource.ADMIN_ROLE));
    }

    boolean isDisabled(String account) {
        return account.indexOf('@') >= 0 && accounts.revocations().isBarred(account);
    }

    private String keyVersion(String account) {
        ScramKeys keys = passwords.keys(account);
        if (keys != null && keys.isComplete()) {
            return HexFormat.of().formatHex(keys.sha256().salt());
        }
        return String.join(" ", passwords.passwordVersions(account));
    }
}
