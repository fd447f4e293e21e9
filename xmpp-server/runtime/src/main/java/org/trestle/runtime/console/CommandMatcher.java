package org.trestle.runtime.console;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.config.SpellingSuggestions;
import org.trestle.runtime.shell.ConsoleException;

/** Matches typed words against command names, and lists the words that may follow. */
public final class CommandMatcher {
    private static final String XMPP = "xmpp";

    /** Abbreviations that keep their meaning although another command word begins with them too, because runbooks use them. */
    private static final Map<String, String> ESTABLISHED = Map.of("cl", "cluster");

    /** What replaces the command families of Cisco Meeting Server that Trestle lacks. */
    private static final Map<String, String> EQUIVALENTS = Map.of(
            "callbridge",
                    "a call bridge is a separate program: \"xmpp callbridge add <name>\" admits one, \"xmpp callbridge status\" shows it, and \"bridge init\" sets up the included one",
            "webbridge",
                    "every node serves the join page at /join on its HTTPS port: \"space policy\" shows its address and rules, and \"xmpp certs\" installs its certificate",
            "license", "Trestle needs no license or activation; \"xmpp status\" shows whether the node serves",
            "database",
                    "the nodes replicate their data themselves; see \"xmpp cluster status\" and \"xmpp store status\"");

    private final CommandCatalog commands;

    public CommandMatcher(List<ConsoleCommand<?>> commands) {
        this(CommandCatalog.of(commands));
    }

    CommandMatcher(CommandCatalog commands) {
        this.commands = commands;
    }

    /**
     * Returns the longest command whose name is a prefix of the input, or null. A command that has subcommands and
     * takes no arguments matches only if no further word follows.
     */
    public @Nullable ConsoleCommand<?> find(List<String> typed) {
        ConsoleCommand<?> found = null;
        for (int size = 1;
                size <= typed.size() && !next(typed.subList(0, size - 1)).isEmpty();
                size++) {
            List<String> path = typed.subList(0, size);
            ConsoleCommand<?> command = commands.named(path);
            if (command != null
                    && (size == typed.size()
                            || command.usage().maxArguments() > 0
                            || next(path).isEmpty()
                            || typed.get(size).startsWith("-"))) {
                found = command;
            }
        }
        return found;
    }

    /**
     * Normalizes the case of command words, because older runbooks write {@code callBridge}. Arguments are not changed.
     */
    List<String> normalizeCase(List<String> typed) {
        List<String> words = new ArrayList<>(typed);
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            String canonical = next(words.subList(0, i)).stream()
                    .filter(word::equalsIgnoreCase)
                    .findFirst()
                    .orElse(null);
            if (canonical == null) {
                break;
            }
            words.set(i, canonical);
        }
        return words;
    }

    /**
     * Adds or removes a leading {@code xmpp}, so that a command works under both program names. A word that has a meaning
     * under the typed name keeps it.
     */
    List<String> withOwnProgram(List<String> typed) {
        boolean hasXmpp = !typed.isEmpty() && typed.get(0).equals(XMPP);
        List<String> words = typed.subList(hasXmpp ? 1 : 0, typed.size());
        if (words.isEmpty()) {
            return typed;
        }
        String word = words.get(0).toLowerCase(Locale.ROOT);
        boolean belongsToXmpp = next(List.of(XMPP)).contains(word);
        if (belongsToXmpp == next(List.of()).contains(word) || belongsToXmpp == hasXmpp) {
            return typed;
        }
        return hasXmpp ? words : isAmbiguous(word) ? typed : prepend(XMPP, words);
    }

    /** Returns whether the word is a complete command of XMPP and of something else, as "restart" is. */
    private boolean isAmbiguous(String word) {
        return commands.named(List.of(XMPP, word)) != null
                && next(List.of()).stream()
                        .anyMatch(first -> !first.equals(XMPP) && commands.named(List.of(first, word)) != null);
    }

    private static List<String> prepend(String first, List<String> words) {
        return Stream.concat(Stream.of(first), words.stream()).toList();
    }

    /** Expands abbreviated command words: {@code xm cl st} becomes {@code xmpp cluster status}. */
    public List<String> expandAbbreviations(List<String> typed) throws ConsoleException {
        // An abbreviation takes precedence over the other program's command: "xmpp call" stands for "xmpp callbridge".
        return expand(withOwnProgram(expand(typed)));
    }

    private List<String> expand(List<String> typed) throws ConsoleException {
        List<String> words = normalizeCase(typed);
        for (int i = 0; i < words.size(); i++) {
            List<String> before = words.subList(0, i);
            List<String> matches = beginningWith(words.get(i), before);
            if (matches.size() > 1) {
                throw new ConsoleException("\"" + String.join(" ", words.subList(0, i + 1))
                        + "\" is ambiguous: it may be " + SpellingSuggestions.alternatives(matches));
            }
            if (matches.isEmpty()) {
                break;
            }
            words.set(i, matches.get(0));
        }
        return words;
    }

    /**
     * Returns the command words that {@code word} may abbreviate after the words {@code before}. An exact match returns
     * only that word. The result is empty if an argument is expected at this position.
     */
    private List<String> beginningWith(String word, List<String> before) {
        Set<String> next = next(before);
        if (next.contains(word)) {
            return List.of(word);
        }
        ConsoleCommand<?> command = find(before);
        if (word.isEmpty() || (command != null && command.usage().maxArguments() > 0)) {
            return List.of();
        }
        String start = word.toLowerCase(Locale.ROOT);
        String established = ESTABLISHED.get(start);
        if (established != null && next.contains(established)) {
            return List.of(established);
        }
        return next.stream().filter(each -> each.startsWith(start)).toList();
    }

    /** Returns whether the words begin with a command family of Cisco Meeting Server that has another meaning here. */
    static boolean hasEquivalent(List<String> typed) {
        return !typed.isEmpty() && EQUIVALENTS.containsKey(typed.get(0).toLowerCase(Locale.ROOT));
    }

    ConsoleException unknown(List<String> typed) {
        int depth = 0;
        while (depth < typed.size() && !next(typed.subList(0, depth + 1)).isEmpty()) {
            depth++;
        }
        List<String> known = List.copyOf(next(typed.subList(0, depth)));
        String before = String.join(" ", typed.subList(0, depth));
        if (depth == typed.size()) {
            return new ConsoleException(
                    "\"" + before + "\" needs a subcommand: " + SpellingSuggestions.alternatives(known));
        }
        String word = typed.get(depth);
        String equivalent = depth == 0 ? EQUIVALENTS.get(word.toLowerCase(Locale.ROOT)) : null;
        if (equivalent != null) {
            return new ConsoleException("unknown command \"" + word + "\"; " + equivalent);
        }
        // The accounts of "xmpp user" are not those of "trestle user", so the other program's command is only
        // suggested.
        ConsoleCommand<?> other =
                find(typed.get(0).equals(XMPP) ? typed.subList(1, typed.size()) : prepend(XMPP, typed));
        if (depth > 0 && other != null) {
            return new ConsoleException(
                    "unknown command \"" + before + " " + word + "\"; did you mean \"" + other.words() + "\"?");
        }
        List<String> suggestions = before.isEmpty() ? withFirstWordOmitted(word) : List.of();
        if (suggestions.isEmpty()) {
            suggestions = SpellingSuggestions.similar(word, known);
        }
        String prefix = before.isEmpty() ? "" : before + " ";
        return new ConsoleException("unknown command \"" + prefix + word + "\"; "
                + (suggestions.isEmpty()
                        ? "available: " + String.join(", ", known)
                        : "did you mean "
                                + SpellingSuggestions.alternatives(suggestions.stream()
                                        .map(match -> "\"" + prefix + match + "\"")
                                        .toList())
                                + "?"));
    }

    /**
     * Finds the commands that the user may have meant if they omitted the first word, and returns the first two words
     * of each. For example, "certs" yields "xmpp certs" and "turn certs".
     */
    private List<String> withFirstWordOmitted(String word) {
        return commands.all().stream()
                .filter(command ->
                        command.path().size() > 1 && command.path().get(1).equals(word))
                .map(command -> command.path().get(0) + " " + word)
                .distinct()
                .toList();
    }

    /** Returns the command words that may follow these words. */
    public Set<String> next(List<String> words) {
        return commands.next(words);
    }

    /** Returns all commands whose names begin with these words. */
    public List<ConsoleCommand<?>> under(List<String> words) {
        return commands.all().stream()
                .filter(command -> CommandGroup.startsWith(command.path(), words))
                .toList();
    }
}
