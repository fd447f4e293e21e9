package org.trestle.xmpp.feature.muc.model;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** An occupant's privileges for the duration of a visit (XEP-0045 5.1). Ordered from lowest to highest. */
public enum Role {
    /** The user is not in the room. */
    NONE,
    VISITOR,
    PARTICIPANT,
    MODERATOR;

    private final String word = name().toLowerCase(Locale.ROOT);

    public String word() {
        return word;
    }

    public static @Nullable Role of(@Nullable String word) {
        for (Role each : values()) {
            if (each.word.equals(word)) {
                return each;
            }
        }
        return null;
    }
}
