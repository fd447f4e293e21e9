package org.trestle.turn.credentials;

/**
 * Tells a relay whether the login that obtained time-limited credentials has been revoked. It is called on the relay's
 * event loops, so it must answer from local memory. Thread-safe.
 */
@FunctionalInterface
public interface RevokedLogins {
    /** The answer of a relay that knows nothing about logins. */
    RevokedLogins NONE = username -> false;

    /** @param username a username with a reference to a login; any client may have invented it */
    boolean contains(TimeLimitedUsername username);

    /** Like {@link #contains}, for the username of an open allocation. The relay asks about once per second. */
    default boolean containsAllocated(TimeLimitedUsername username) {
        return contains(username);
    }
}
