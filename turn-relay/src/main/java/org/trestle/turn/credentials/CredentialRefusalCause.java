package org.trestle.turn.credentials;

/** The reason why credentials were refused. Clients never learn the reason: they receive the same 401 in every case. */
public enum CredentialRefusalCause {
    UNKNOWN_USER,
    WRONG_PASSWORD,
    EXPIRED,

    /** The credentials expired so recently that clock skew may be the cause. */
    CLOCK_OFF,

    /** The credentials were derived from a shared key that has been retired and is no longer accepted. */
    OLD_KEY,

    /** The credentials were issued before their user was revoked. */
    REVOKED,

    /** The credentials are valid, but the operator has disabled time-limited credentials. */
    SWITCHED_OFF
}
