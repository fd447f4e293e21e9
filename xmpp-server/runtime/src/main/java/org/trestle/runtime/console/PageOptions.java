package org.trestle.runtime.console;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.trestle.runtime.shell.ConsoleException;

/** Parses the options with which a command filters a list and selects one page of it. */
public final class PageOptions {
    private PageOptions() {}

    /** Returns the value of {@code --limit}, or {@code fallback} if it is absent. */
    public static int limit(ConsoleRequest request, int fallback, int max) throws ConsoleException {
        String text = request.option("--limit");
        return text == null ? fallback : number("--limit", text, 1, max);
    }

    /** Returns the value of {@code --offset}, or 0 if it is absent. */
    public static int offset(ConsoleRequest request) throws ConsoleException {
        String text = request.option("--offset");
        return text == null ? 0 : number("--offset", text, 0, Integer.MAX_VALUE);
    }

    /** Returns the value of {@code --search}, or an empty string if it is absent. */
    public static String search(ConsoleRequest request) {
        String text = request.option("--search");
        return text == null ? "" : text.strip();
    }

    /** Returns the constant that an option names in any case, or {@code fallback} if the option is absent. */
    public static <E extends Enum<E>> E choice(ConsoleRequest request, String option, E fallback)
            throws ConsoleException {
        String text = request.option(option);
        if (text == null) {
            return fallback;
        }
        E[] constants = fallback.getDeclaringClass().getEnumConstants();
        List<String> names = Arrays.stream(constants)
                .map(constant -> constant.name().toLowerCase(Locale.ROOT))
                .toList();
        int index = names.indexOf(text.toLowerCase(Locale.ROOT));
        if (index < 0) {
            throw new ConsoleException(
                    option + " must be one of " + String.join(", ", names) + ", not \"" + text + "\"");
        }
        return constants[index];
    }

    /** Parses a whole number within the given bounds. {@code subject} names it in the error message. */
    public static int number(String subject, String text, int min, int max) throws ConsoleException {
        long number = text.matches("[0-9]{1,10}") ? Long.parseLong(text) : -1;
        if (number < min || number > max) {
            throw new ConsoleException(
                    subject + " must be a number from " + min + " to " + max + ", not \"" + text + "\"");
        }
        return (int) number;
    }

    /** Returns the line that tells how to get the next page, or an empty string after the last page. */
    public static String continuation(int offset, int shown, int total) {
        int next = offset + shown;
        return next < total ? (total - next) + " more; continue with --offset " + next + "\n" : "";
    }
}
