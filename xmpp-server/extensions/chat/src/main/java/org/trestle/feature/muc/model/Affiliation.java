package org.trestle.feature.muc.model;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A user's long-lived association with a room (XEP-0045 5.2), which lasts across visits. Ordered from lowest to
 * highest.
 */
public enum Affiliation {
    OUTCAST,
    NONE,
    MEMBER,
    ADMIN,
    OWNER;

    private final String value = name().toLowerCase(Locale.ROOT);

    public String value() {
        return value;
    }

    public boolean atLeast(Affiliation other) {
        return compareTo(other) >= 0;
    }

    /** Returns the role that a user with this affiliation gets on joining (XEP-0045 5.1.2). */
    public Role defaultRole(boolean moderated) {
        return atLeast(ADMIN) ? Role.MODERATOR : this == MEMBER || !moderated ? Role.PARTICIPANT : Role.VISITOR;
    }

    public static @Nullable Affiliation of(@Nullable String value) {
        for (Affiliation each : values()) {
            if (each.value.equals(value)) {
                return each;
            }
        }
        return null;
    }
}
