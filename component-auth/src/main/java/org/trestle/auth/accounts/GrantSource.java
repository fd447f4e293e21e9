package org.trestle.auth.accounts;

/**
 * A part of an account that can end while its logins continue. A grant that comes from it, such as a reset link, stores a
 * {@link LoginCredential} of its creation, and asks {@link CredentialRevocations#hasEnded} on each use. The grant does not
 * return when the account gets a new password or the role again.
 */
public enum GrantSource {
    PASSWORD("#password"),
    ADMIN_ROLE("#administrator"),
    /** The read-only role in the web console, which single sign-on can grant. */
    AUDIT_ROLE("#auditor");

    /** The entry among the devices of a {@link RevocationRecord}. No client installation has such a name. */
    final String key;

    GrantSource(String key) {
        this.key = key;
    }
}
