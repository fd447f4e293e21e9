package org.trestle.feature.muc.model;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** An occupant's privileges for the duration of a visit (XEP-0045 5.1). Ordered from lowest to highest. */
public enum Role {
    /** The user is not in the room. */
    NONE,
    VISITOR,
    PARTICIPANT,
    MODERATOR;

    private final String value = name().toLowerCase(Locale.ROOT);

    public String value() {
        return value;
    }

    public static @Nullable Role of(@Nullable String value) {
        for (Role each : values()) {
            if (each.value.equals(value)) {
                return each;
            }
        }
        return null;
    }
}
