package org.trestle.runtime.console;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.ConsoleException;

/** Suggests what may follow the words that a user has typed, for completion and inline help. */
public final class CompletionSuggester {
    private final CommandMatcher commands;
    private final Values values;

    /** Supplies the values that an argument can currently have; empty if they are unknown. */
    @FunctionalInterface
    public interface Values {
        List<String> of(ConsoleCommand<?> command, Usage.Parameter parameter);
    }

    /**
     * One suggestion for completing a command line.
     *
     * @param word the text to insert; null if {@code shown} is only a placeholder
     * @param description the help text that is displayed next to the suggestion
     */
    public record Suggestion(@Nullable String word, String shown, String description) {
        private static Suggestion of(String word, String description) {
            return new Suggestion(word, word, description);
        }
    }

    /** Creates suggestions for {@code available}, the commands that the user may run. */
    public CompletionSuggester(List<ConsoleCommand<?>> available, Values values) {
        this.commands = new CommandMatcher(available);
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
            typed = commands.expandAbbreviations(before);
        } catch (ConsoleException ambiguous) {
            return List.of(new Suggestion(null, "", String.valueOf(ambiguous.getMessage())));
        }
        List<Suggestion> found = new ArrayList<>();
        for (String word : commands.next(typed)) {
            List<String> path = new ArrayList<>(typed);
            path.add(word);
            found.add(Suggestion.of(word, summary(path)));
        }
        ConsoleCommand<?> command = commands.find(typed);
        if (command != null) {
            List<String> rest = typed.subList(command.path().size(), typed.size());
            arguments(command, rest, found);
            options(command, rest, found);
        }
        Predicate<String> begins = word -> word.toLowerCase(Locale.ROOT).startsWith(start.toLowerCase(Locale.ROOT));
        found.removeIf(each -> each.word() == null ? !start.isEmpty() : !begins.test(each.word()));
        if (command != null && start.isEmpty() && command.usage().missing(positional(command, typed)) == null) {
            found.add(new Suggestion(null, "Enter", command.summary()));
        }
        return found;
    }

    private String summary(List<String> path) {
        List<ConsoleCommand<?>> under = commands.under(path);
        if (under.size() == 1 && under.get(0).path().size() == path.size()) {
            return under.get(0).summary();
        }
        String families = String.join(", ", commands.next(path));
        return under.get(0).path().size() == path.size() ? under.get(0).summary() + "; also " + families : families;
    }

    private static int positional(ConsoleCommand<?> command, List<String> typed) {
        int count = 0;
        for (int i = command.path().size(); i < typed.size(); i++) {
            Usage.Parameter option = command.usage().option(typed.get(i));
            if (option != null && option.type() != Usage.Type.FLAG) {
                i++;
            } else if (option == null && !typed.get(i).startsWith("--")) {
                count++;
            }
        }
        return count;
    }

    private void arguments(ConsoleCommand<?> command, List<String> rest, List<Suggestion> found) {
        Usage.Parameter option = rest.isEmpty() ? null : command.usage().option(rest.getLast());
        Usage.Parameter wanted = option != null && option.type() != Usage.Type.FLAG ? option : null;
        if (wanted == null) {
            List<Usage.Parameter> all = command.usage().arguments();
            List<String> typed = new ArrayList<>(command.path());
            typed.addAll(rest);
            int at = positional(command, typed);
            if (at < all.size()) {
                wanted = all.get(at);
            } else if (!all.isEmpty() && all.getLast().repeated()) {
                wanted = all.getLast();
            } else {
                return;
            }
        }
        if (!wanted.choices().isEmpty()) {
            wanted.choices().forEach(word -> found.add(Suggestion.of(word, "")));
            return;
        }
        String shown = wanted.name().startsWith("--") ? wanted.type().name() : "<" + wanted.name() + ">";
        found.add(new Suggestion(null, shown, command.summary()));
        values.of(command, wanted).forEach(value -> found.add(Suggestion.of(value, "")));
    }

    private static void options(ConsoleCommand<?> command, List<String> rest, List<Suggestion> found) {
        Map<String, String> options = new TreeMap<>();
        for (Usage.Parameter option : command.usage().options()) {
            options.put(option.name(), option.type() == Usage.Type.FLAG ? "" : "needs a value");
        }
        options.put("--json", "prints the result as JSON");
        options.keySet().removeAll(rest);
        options.forEach((name, description) -> found.add(Suggestion.of(name, description)));
    }
}
