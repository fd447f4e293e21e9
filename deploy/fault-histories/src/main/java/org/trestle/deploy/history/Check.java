package org.trestle.deploy.history;

import java.io.IOException;
import java.nio.file.Path;

/** Checks a history file and prints which rules hold. */
final class Check {
    private static final int MAX_SHOWN_VIOLATIONS = 3;

    private Check() {}

    public static void main(String[] arguments) throws IOException {
        if (arguments.length != 1) {
            System.err.println("usage: Check FILE");
            System.exit(2);
        }
        try {
            HistoryVerdict verdict = HistoryVerdict.on(Path.of(arguments[0]));
            System.out.print(verdict.report(MAX_SHOWN_VIOLATIONS));
            System.exit(verdict.holds() ? 0 : 1);
        } catch (IllegalArgumentException noHistory) {
            System.err.println(arguments[0] + " is not a valid history file: " + noHistory.getMessage());
            System.exit(2);
        }
    }
}
