package org.trestle.turn.credentials;

import java.util.regex.Pattern;
import org.trestle.turn.stun.LongTermKey;

/**
 * A username and a password that never expire, for equipment that does not support time-limited credentials.
 *
 * @param name the username, normalized to the form that clients send (RFC 8489 section 14.3)
 */
public record StaticUser(String name, String password) {
    /** The maximum length of a username in octets (RFC 8489 section 14.3 requires fewer than 509). */
    public static final int MAX_NAME_BYTES = 508;

    /** Explains why a password for which {@link #isCoturnKey} holds is refused. */
    public static final String COTURN_KEY_PROBLEM =
            "a key that coturn has hashed with its realm (0x...), with which no client could log in here";

    private static final Pattern COTURN_KEY = Pattern.compile("0x(\\p{XDigit}{32}|\\p{XDigit}{64})");

    public StaticUser {
        if (name.isEmpty() || password.isEmpty()) {
            throw new IllegalArgumentException("a user needs a name and a password");
        }
        name = LongTermKey.opaque(name);
    }

    /** Returns whether a new password is the output of {@code turnadmin -k}. A stored one of that form keeps working. */
    public static boolean isCoturnKey(String password) {
        return COTURN_KEY.matcher(password).matches();
    }

    @Override
    public String toString() {
        return "StaticUser[" + name + "]";
    }
}
