package org.trestle.protocol.connector;

import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How the active program of an address treats pings, which shows what the silence of a standby's program means. XEP-0114 does not oblige
 * a component to answer them. Leases store these names.
 */
public enum PingHabit {
    IGNORES,
    ANSWERS,
    /** The program answers, and has needed no time to start after its handshake. */
    ANSWERS_AT_ONCE;

    /** Returns the habit with this label, or null if there is none. */
    public static @Nullable PingHabit of(@Nullable String label) {
        return Stream.of(values())
                .filter(each -> each.label().equals(label))
                .findAny()
                .orElse(null);
    }

    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
