package org.trestle.turn.credentials;

/** The reason why credentials were refused. Clients never learn the reason: they receive the same 401 in every case. */
public enum CredentialRefusalCause {
    UNKNOWN_USER("unknown-user"),
    WRONG_PASSWORD("wrong-password"),
    EXPIRED("expired"),

    /** The credentials expired so recently that clock skew may be the cause. */
    CLOCK_OFF("clock-off"),

    /** The credentials were derived from a shared key that has been retired and is no longer accepted. */
    OLD_KEY("old-key"),

    /** The credentials were issued before their user was revoked. */
    REVOKED("revoked"),

    /** The credentials are valid, but the operator has disabled time-limited credentials. */
    SWITCHED_OFF("switched-off");

    private final String label;

    CredentialRefusalCause(String label) {
        this.label = label;
    }

    /** Returns the stable label used in counters and logs. */
    public String label() {
        return label;
    }
}
