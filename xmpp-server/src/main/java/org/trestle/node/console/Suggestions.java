package org.trestle.node.console;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.node.shell.ConsoleException;

/** Suggests what may follow the words that a user has typed, for completion and inline help. */
public final class Suggestions {
    private final CommandWords commands;
    private final Values values;

    /** Supplies the values that an argument can currently have; empty if they are unknown. */
    @FunctionalInterface
    public interface Values {
        List<String> of(Verb<?> verb, Usage.Parameter parameter);
    }

    /**
     * One suggestion.
     *
     * @param word the text to insert; null if {@code shown} is only a placeholder
     * @param words the description
     */
    public record Suggestion(@Nullable String word, String shown, String words) {
        private static Suggestion of(String word, String words) {
            return new Suggestion(word, word, words);
        }
    }

    /** Creates suggestions for {@code verbs}, the commands that the user may run. */
    public Suggestions(List<Verb<?>> verbs, Values values) {
        this.commands = new CommandWords(verbs);
        this.values = values;
    }

    /**
     * Returns the suggestions that begin with {@code start}.
     *
     * @param before the complete words that precede it
     */
    public List<Suggestion> next(List<String> before, String start) {
        List<String> typed;
        try {
            typed = commands.inFull(before);
        } catch (ConsoleException ambiguous) {
            return List.of(new Suggestion(null, "", String.valueOf(ambiguous.getMessage())));
        }
        List<Suggestion> found = new ArrayList<>();
        for (String word : commands.next(typed)) {
            List<String> path = new ArrayList<>(typed);
            path.add(word);
            found.add(Suggestion.of(word, summary(path)));
        }
        Verb<?> verb = commands.find(typed);
        if (verb != null) {
            List<String> rest = typed.subList(verb.path().size(), typed.size());
            arguments(verb, rest, found);
            options(verb, rest, found);
        }
        Predicate<String> begins = word -> word.toLowerCase(Locale.ROOT).startsWith(start.toLowerCase(Locale.ROOT));
        found.removeIf(each -> each.word() == null ? !start.isEmpty() : !begins.test(each.word()));
        if (verb != null && start.isEmpty() && verb.usage().missing(positional(verb, typed)) == null) {
            found.add(new Suggestion(null, "Enter", verb.summary()));
        }
        return found;
    }

    private String summary(List<String> path) {
        List<Verb<?>> under = commands.under(path);
        if (under.size() == 1 && under.get(0).path().size() == path.size()) {
            return under.get(0).summary();
        }
        String families = String.join(", ", commands.next(path));
        return under.get(0).path().size() == path.size() ? under.get(0).summary() + "; also " + families : families;
    }

    private static int positional(Verb<?> verb, List<String> typed) {
        int count = 0;
        for (int i = verb.path().size(); i < typed.size(); i++) {
            Usage.Parameter option = verb.usage().option(typed.get(i));
            if (option != null && option.type() != Usage.Type.FLAG) {
                i++;
            } else if (option == null && !typed.get(i).startsWith("--")) {
                count++;
            }
        }
        return count;
    }

    private void arguments(Verb<?> verb, List<String> rest, List<Suggestion> found) {
        Usage.Parameter option = rest.isEmpty() ? null : verb.usage().option(rest.get(rest.size() - 1));
        Usage.Parameter wanted = option != null && option.type() != Usage.Type.FLAG ? option : null;
        if (wanted == null) {
            List<Usage.Parameter> all = verb.usage().arguments();
            List<String> typed = new ArrayList<>(verb.path());
            typed.addAll(rest);
            int at = positional(verb, typed);
            if (at < all.size()) {
                wanted = all.get(at);
            } else if (!all.isEmpty() && all.get(all.size() - 1).repeated()) {
                wanted = all.get(all.size() - 1);
            } else {
                return;
            }
        }
        if (!wanted.words().isEmpty()) {
            wanted.words().forEach(word -> found.add(Suggestion.of(word, "")));
            return;
        }
        String shown = wanted.name().startsWith("--") ? wanted.type().name() : "<" + wanted.name() + ">";
        found.add(new Suggestion(null, shown, verb.summary()));
        values.of(verb, wanted).forEach(value -> found.add(Suggestion.of(value, "")));
    }

    private static void options(Verb<?> verb, List<String> rest, List<Suggestion> found) {
        Map<String, String> options = new TreeMap<>();
        for (Usage.Parameter option : verb.usage().options()) {
            options.put(option.name(), option.type() == Usage.Type.FLAG ? "" : "needs a value");
        }
        options.put("--json", "prints the result as JSON");
        options.keySet().removeAll(rest);
        options.forEach((name, words) -> found.add(Suggestion.of(name, words)));
    }
}
