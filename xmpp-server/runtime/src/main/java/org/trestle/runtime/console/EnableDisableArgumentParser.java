package org.trestle.runtime.console;

import org.trestle.runtime.shell.ConsoleException;

/** Parses {@code enable} and {@code disable} in commands where the legacy console takes them as arguments. */
public final class EnableDisableArgumentParser {
    private EnableDisableArgumentParser() {}

    /** Returns true for {@code enable} and false for {@code disable} as the first argument. */
    public static boolean read(ConsoleRequest request) throws ConsoleException {
        String word = request.argument(0);
        if (!word.equals("enable") && !word.equals("disable")) {
            throw new ConsoleException("expected enable or disable, not \"" + word + "\"; nothing was changed");
        }
        return word.equals("enable");
    }
}
