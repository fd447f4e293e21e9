package org.trestle.deploy.bench;

import java.util.ArrayList;
import java.util.List;

/** The options of a benchmark. A method throws {@link IllegalArgumentException} if an option is invalid. */
public final class BenchmarkArguments {
    private final List<String> remaining;

    public BenchmarkArguments(List<String> arguments) {
        remaining = new ArrayList<>(arguments);
    }

    public boolean flag(String option) {
        return remaining.remove(option);
    }

    public String text(String option, String fallback) {
        int at = remaining.indexOf(option);
        if (at < 0) {
            return fallback;
        }
        if (at + 1 == remaining.size()) {
            throw new IllegalArgumentException(option + " needs a value");
        }
        remaining.remove(at);
        return remaining.remove(at);
    }

    public int number(String option, int fallback, int minimum) {
        String value = text(option, Integer.toString(fallback));
        if (!value.matches("[0-9]{1,9}") || Integer.parseInt(value) < minimum) {
            throw new IllegalArgumentException(
                    option + " needs a whole number of at least " + minimum + ", not " + value);
        }
        return Integer.parseInt(value);
    }

    /** Returns the names in a comma-separated list, or all known names if the option is absent. */
    public List<String> choices(String option, String... known) {
        List<String> chosen = List.of(text(option, String.join(",", known)).split(",", -1));
        for (String name : chosen) {
            if (!List.of(known).contains(name)) {
                throw new IllegalArgumentException(option + " accepts " + String.join(", ", known) + ", not " + name);
            }
        }
        return chosen;
    }

    /** Returns the arguments that have not been consumed yet, as a command line. */
    String remaining() {
        return String.join(" ", remaining);
    }

    /** Rejects the arguments that no other method has consumed. */
    public void requireConsumed() {
        if (!remaining.isEmpty()) {
            throw new IllegalArgumentException("the option " + remaining.get(0) + " is unknown or repeated");
        }
    }
}
