package org.trestle.auth.accounts;

/** Why a {@link LoginCredential} is no longer valid. */
public enum RevocationCause {
    DISABLED("the account was disabled"),
    SUSPENDED("the account's directory or identity provider has suspended it"),
    PASSWORD_CHANGED("the password was changed or reset"),
    DEVICE_PASSWORD_ENDED("its device password was revoked or has expired"),
    DEVICE_REVOKED("the user or an administrator has revoked it"),
    ALL_REVOKED("all logins of the account were revoked");

    private final String description;

    RevocationCause(String description) {
        this.description = description;
    }

    /** Returns a clause that explains why a device was logged out. */
    public String description() {
        return description;
    }
}
