package org.trestle.deploy.bench;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** The options of a benchmark. A method throws {@link IllegalArgumentException} if an option is invalid. */
public final class BenchmarkArguments {
    private final List<String> remaining;

    public BenchmarkArguments(List<String> arguments) {
        remaining = new ArrayList<>(arguments);
    }

    /**
     * Parses the options of a program, which follow the distribution and the directory for the servers' data. Exits after
     * {@code --help}, and with the status 2 for invalid options.
     */
    public static <T> T parseOrExit(String[] arguments, String usage, Function<BenchmarkArguments, T> parser) {
        BenchmarkArguments options = new BenchmarkArguments(List.of(arguments).subList(2, arguments.length));
        if (options.flag("--help")) {
            System.out.print(usage);
            System.exit(0);
        }
        try {
            T parsed = parser.apply(options);
            options.requireConsumed();
            return parsed;
        } catch (IllegalArgumentException invalid) {
            System.err.print("bench: " + invalid.getMessage() + "\n" + usage);
            System.exit(2);
            throw invalid;
        }
    }

    /** Returns the directory for the results. */
    public Path output() {
        return Path.of(text("--output", "deploy/target/bench"));
    }

    /** Returns the values of an option that may be repeated. */
    public List<String> texts(String option) {
        List<String> values = new ArrayList<>();
        while (remaining.contains(option)) {
            values.add(text(option, ""));
        }
        return values;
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
