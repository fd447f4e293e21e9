package org.trestle.runtime.console;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites the commands that messages suggest, so that they can be run in a shell. For example, a {@code node} command
 * gets the prefix {@code trestle}, because there is no executable named {@code node}. A package installation has only
 * the executables {@code trestle}, which accepts every command, and {@code xmpp}.
 */
final class SuggestedCommands {
    /** Matches the first two words of a suggested command, which follows a double quote or a colon in a message. */
    private static final Pattern SUGGESTED = Pattern.compile("(?<=\"|: )([a-z]+) ([a-z-]+)");

    /**
     * The command groups that are never installed as executables of their own. In a shell, they always need the prefix
     * {@code trestle}.
     */
    private static final List<String> WITHOUT_PROGRAM =
            List.of("node", "edge", "space", "call", "bridge", "connector", "site", "api");

    /**
     * Matches a quoted one-word command that is followed by "shows", "lists" or "reports". Requiring the verb excludes
     * quoted words that only repeat the user's input.
     */
    private static final Pattern SINGLE_WORD = Pattern.compile("(?<=\")(?!xmpp)[a-z]+(?=\" (shows|lists|reports))");

    private final CommandMatcher matcher;

    SuggestedCommands(CommandMatcher matcher) {
        this.matcher = matcher;
    }

    /**
     * Prefixes the commands that a message suggests with {@code trestle} where necessary.
     *
     * @param program the executable that the user ran. If it is neither {@code trestle} nor {@code xmpp}, this
     *     installation has separate executables such as {@code turn}, and their commands need no prefix.
     */
    String forShell(String text, String program) {
        boolean hasAll = !program.equals("trestle") && !program.equals("xmpp");
        String qualified = SINGLE_WORD
                .matcher(text)
                .replaceAll(found ->
                        (hasAll || matcher.find(List.of(found.group())) == null ? "" : "trestle ") + found.group());
        return SUGGESTED.matcher(qualified).replaceAll(found -> {
            String family = found.group(1);
            boolean isProgram = family.equals("xmpp") || (hasAll && !WITHOUT_PROGRAM.contains(family));
            boolean needsPrefix = !isProgram && matcher.next(List.of(family)).contains(found.group(2));
            return Matcher.quoteReplacement((needsPrefix ? "trestle " : "") + found.group());
        });
    }
}
