package org.trestle.feature.adhoc;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The action that a requester takes on a command (XEP-0050 4.1). */
enum CommandAction {
    EXECUTE,
    CANCEL,
    PREV,
    NEXT,
    COMPLETE;

    /** Parses an action. Returns null if it is unknown, and {@link #EXECUTE} if none is given. */
    static @Nullable CommandAction of(@Nullable String word) {
        if (word == null) {
            return EXECUTE;
        }
        for (CommandAction action : values()) {
            if (action.name().toLowerCase(Locale.ROOT).equals(word)) {
                return action;
            }
        }
        return null;
    }
}
