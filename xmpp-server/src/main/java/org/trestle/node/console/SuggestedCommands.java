package org.trestle.node.console;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites the commands that messages suggest so that they can be run in a shell. A package installation has only the
 * programs {@code trestle} and {@code xmpp}. {@code trestle} accepts every command; there is never a program named
 * {@code node}.
 */
final class SuggestedCommands {
    /** Matches a command after a double quote, or after a colon at the end of a sentence. */
    private static final Pattern SUGGESTED = Pattern.compile("(?<=\"|: )([a-z]+) ([a-z-]+)");

    /** The command families that only the program {@code trestle} runs. */
    private static final List<String> WITHOUT_PROGRAM = List.of("node", "edge", "space", "call", "bridge");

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
     * Prefixes suggested commands with {@code trestle} where necessary.
     *
     * @param program the program that the user ran. A name other than {@code trestle} or {@code xmpp} shows that this
     *     installation has the separate programs, such as {@code turn}, whose commands need no prefix.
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
            boolean isCommand = !matcher.under(List.of(family, found.group(2))).isEmpty();
            return Matcher.quoteReplacement((isCommand && !isProgram ? "trestle " : "") + found.group());
        });
    }
}
