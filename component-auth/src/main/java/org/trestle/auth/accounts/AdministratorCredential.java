package org.trestle.auth.accounts;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import org.trestle.cluster.api.Tables;

/**
 * Identifies the credential with which a command was run through the console, the HTTP API or SSH. A grant that the
 * command creates keeps this value, and ends when {@link #isRevoked} returns true. The value is not secret.
 *
 * @param name the bare JID of an account, or the name of an operator account
 * @param version identifies the account and its password at the time of the command
 * @param hadAdminRole whether the account had the role of an administrator. Single sign-on admits some accounts without it.
 */
public record AdministratorCredential(String name, String version, boolean hadAdminRole) {

    /** Returns the present credential of a caller that has just been authenticated. */
    public static AdministratorCredential of(Tables tables, Accounts accounts, String name) {
        if (isOperator(name)) {
            return new AdministratorCredential(name, OperatorAccountStore.passwordVersion(tables, name), false);
        }
        CredentialRevocations revocations = accounts.revocations();
        return new AdministratorCredential(
                name, revocations.reference(name, revocations.issue(name, "")), accounts.hasAdminRole(name));
    }

    /** Returns whether the account has since been deleted, disabled, demoted or logged out, or has another password. */
    public boolean isRevoked(Tables tables, Accounts accounts) {
        if (isOperator(name)) {
            return version.isEmpty() || !version.equals(OperatorAccountStore.passwordVersion(tables, name));
        }
        return accounts.revocations().isReferenceRevoked(name, version, GrantSource.PASSWORD, GrantSource.ADMIN_ROLE)
                || (hadAdminRole && !accounts.hasAdminRole(name));
    }

    private static boolean isOperator(String name) {
        return name.indexOf('@') < 0;
    }

    public void encode(DataOutputStream out) throws IOException {
        out.writeUTF(name);
        out.writeUTF(version);
        out.writeBoolean(hadAdminRole);
    }

    public static AdministratorCredential decode(DataInputStream in) throws IOException {
        return new AdministratorCredential(in.readUTF(), in.readUTF(), in.readBoolean());
    }
}
