package org.trestle.turn.credentials;

import org.trestle.turn.stun.LongTermKey;

/**
 * A username and a password that never expire, for equipment that does not support time-limited credentials.
 *
 * @param name the username, normalized to the form that clients send (RFC 8489 section 14.3)
 */
public record StaticUser(String name, String password) {
    /** The maximum length of a username in octets (RFC 8489 section 14.3 requires fewer than 509). */
    public static final int MAX_NAME_BYTES = 508;

    public StaticUser {
        if (name.isEmpty() || password.isEmpty()) {
            throw new IllegalArgumentException("a user needs a name and a password");
        }
        name = LongTermKey.opaque(name);
    }

    @Override
    public String toString() {
        return "StaticUser[" + name + "]";
    }
}
