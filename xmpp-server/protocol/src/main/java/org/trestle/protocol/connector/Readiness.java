package org.trestle.protocol.connector;

import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a connector knows about its program when it asks for the lease. The cluster gives the lease only to a program that can use it,
 * so a standby that has hung or exited never costs the active instance its session.
 */
public enum Readiness {

    /** The program is not running, or has waited since its last sign of life. It needs an invitation to show that it works. */
    WAITING,
    /** The program has just connected. That suffices for a lease whose holder is gone. */
    CONNECTED,
    /** The program has reacted to the invitation, so it may replace an instance that is still connected. */
    RESPONSIVE;

    static @Nullable Readiness read(@Nullable String label) {
        return Stream.of(values())
                .filter(each -> each.label().equals(label))
                .findAny()
                .orElse(null);
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    public boolean mayFillVacancy() {
        return this != WAITING;
    }

    public boolean mayReplaceHolder() {
        return this == RESPONSIVE;
    }
}
