package org.trestle.xmpp.feature.adhoc;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The action that a requester takes on a command (XEP-0050 4.1). */
enum Action {
    EXECUTE,
    CANCEL,
    PREV,
    NEXT,
    COMPLETE;

    /** Returns null for an unknown action, and {@link #EXECUTE} if none is given. */
    static @Nullable Action of(@Nullable String word) {
        if (word == null) {
            return EXECUTE;
        }
        for (Action action : values()) {
            if (action.name().toLowerCase(Locale.ROOT).equals(word)) {
                return action;
            }
        }
        return null;
    }
}
