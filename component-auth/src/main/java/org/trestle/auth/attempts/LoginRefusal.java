package org.trestle.auth.attempts;

import java.util.Locale;

/**
 * The reason for a refused login, as shown to the operator. The peer receives only the RFC 6120 section 6.5 condition,
 * which several reasons share, and a text that reveals nothing more.
 */
public enum LoginRefusal {
    WRONG_PASSWORD("not-authorized", "the user name or the password is wrong", "the password is wrong"),
    /** The client has an earlier password of the account. Only the description differs from {@link #WRONG_PASSWORD}. */
    REPLACED_PASSWORD(
            "not-authorized", WRONG_PASSWORD.peerText, "the password is wrong: the device still has an earlier one"),
    NO_ACCOUNT("not-authorized", WRONG_PASSWORD.peerText, "there is no such account"),
    /** The account is disabled. This is revealed only to a peer that has proved its identity. */
    DISABLED("account-disabled", "this account is disabled", "the account is disabled"),
    /** The account has expired. This is revealed only to a peer that has proved its identity. */
    EXPIRED("credentials-expired", "this account has expired", "the account has expired"),
    CERTIFICATE(
            "not-authorized",
            "the certificate does not identify an account of this domain",
            "the certificate does not identify an account of this domain"),
    /** The rate limit for failed logins is exceeded. The stream is closed, whether or not the password was correct. */
    TOO_MANY_FAILURES(
            "temporary-auth-failure",
            "too many logins have failed; try again later",
            "too many recent logins have failed, so the password was not checked " + "(trestle.limits.failed-logins)"),
    TOO_MANY_ANONYMOUS(
            "temporary-auth-failure",
            "too many anonymous logins; try again in a moment",
            "too many recent anonymous logins (trestle.limits.anonymous-logins)"),

    /**
     * The authentication token in the client's connection URL is invalid. The client and the operator are given the
     * same description of the problem.
     */
    TOKEN("not-allowed", "", "the token was refused"),

    /** The FAST token is unknown, revoked or wrong. The client then logs in with its password (XEP-0484 4.1). */
    FAST_TOKEN(
            "not-authorized",
            "the token is not valid; log in with the password",
            "the FAST token is unknown, revoked or wrong"),
    FAST_TOKEN_EXPIRED(
            "credentials-expired", "the token has expired; log in with the password", "the FAST token has expired"),
    DIRECTORY_UNAVAILABLE(
            "temporary-auth-failure",
            "the password cannot be checked at the moment; try again later",
            "the LDAP directory is unavailable (\"xmpp ldap status\")"),
    /** The client tried to log in before STARTTLS, when no mechanism is offered yet. */
    TLS_REQUIRED("encryption-required", "start TLS first", "the client does not start TLS first"),

    /**
     * The client's channel binding or nonce does not match this exchange. Also used if the server offered channel
     * binding but the client claims that it did not, which indicates a downgrade attack.
     */
    BINDING("not-authorized"),
    OTHER_IDENTITY("invalid-authzid"),
    MECHANISM("invalid-mechanism"),
    MALFORMED("malformed-request"),
    ENCODING("incorrect-encoding"),
    ABORTED("aborted"),
    /** The stream has ended while the server waited for the answer to a challenge. */
    ABANDONED("aborted"),
    /** The server could not check the credentials at this time. */
    UNAVAILABLE("temporary-auth-failure");

    private final String condition;
    private final String peerText;
    private final String description;

    LoginRefusal(String condition) {
        this(condition, "", "");
    }

    LoginRefusal(String condition, String peerText, String description) {
        this.condition = condition;
        this.peerText = peerText;
        this.description = description;
    }

    /** Returns the name used in logs and listings, such as {@code wrong-password}. */
    public String label() {
        return (this == REPLACED_PASSWORD ? WRONG_PASSWORD : this)
                .name()
                .toLowerCase(Locale.ROOT)
                .replace('_', '-');
    }

    /** Returns the name of the SASL failure condition (RFC 6120 section 6.5). */
    public String condition() {
        return condition;
    }

    /**
     * Returns the text for the peer, or an empty string if this reason has no fixed text and the caller must supply
     * one.
     */
    public String peerText() {
        return peerText;
    }

    /** Returns the description for the operator, or an empty string if the peer's text says everything. */
    public String description() {
        return description;
    }

    /**
     * Returns whether this refusal counts as a failed login, because the client tried to authenticate with a password,
     * proof or certificate. The other refusals are normal steps in negotiating a mechanism.
     */
    public boolean isFailedLogin() {
        return !description.isEmpty();
    }

    /** Returns whether a password was checked and did not match. */
    public boolean isWrongPassword() {
        return this == WRONG_PASSWORD || this == REPLACED_PASSWORD || this == NO_ACCOUNT;
    }
}
