package org.trestle.runtime.console;

import java.util.Set;
import java.util.function.Supplier;

/** The state that a command may change. It is compared before and after the command, for the field {@code changed} of the result. */
public sealed interface ChangeScope {
    /** The scopes that need no further description. */
    enum Fixed implements ChangeScope {
        /** The tables of the settings file's sections that use the command. If none does, the command is an {@link #ACTION}. */
        SETTINGS_SECTIONS,
        /** The node's own settings. */
        LOCAL_SETTINGS,
        /** The command only shows or tests something. */
        NOTHING,
        /** The command has an effect whenever it succeeds. */
        ACTION
    }

    /** The rows of replicated tables. */
    record Rows(Set<String> tables) implements ChangeScope {}

    /** A value that is compared with {@code equals}. */
    record Value(Supplier<?> current) implements ChangeScope {}

    static ChangeScope tables(String... names) {
        return new Rows(Set.of(names));
    }
}
