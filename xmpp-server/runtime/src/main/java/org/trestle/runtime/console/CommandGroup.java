package org.trestle.runtime.console;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Commands that help shows together, and that are built together at their first use. The group declares how their names begin,
 * so that the search for another command does not build them. Thread-safe.
 */
public final class CommandGroup {
    private final List<List<String>> prefixes;
    private final @Nullable String helpAfter;
    private final Lazy<Index> index;

    /**
     * @param byPath the commands by their words; of two commands with the same words, the first counts
     * @param followers the words that may follow each beginning of a command
     */
    private record Index(
            List<ConsoleCommand<?>> commands,
            Map<List<String>, ConsoleCommand<?>> byPath,
            Map<List<String>, Set<String>> followers) {}

    private CommandGroup(
            List<List<String>> prefixes, Supplier<List<ConsoleCommand<?>>> commands, @Nullable String helpAfter) {
        this.prefixes = prefixes;
        this.helpAfter = helpAfter;
        this.index = new Lazy<>(() -> index(List.copyOf(commands.get())));
    }

    /** Returns a group of commands that are already built. */
    public static CommandGroup of(List<ConsoleCommand<?>> commands) {
        List<ConsoleCommand<?>> copy = List.copyOf(commands);
        return new CommandGroup(copy.stream().map(ConsoleCommand::path).toList(), () -> copy, null);
    }

    /**
     * Returns a group whose commands are built at their first use. That fails unless each command begins with a prefix, and each
     * prefix begins a command.
     *
     * @param prefixes the first words of the commands, with commas between alternatives: {@code "xmpp room, xmpp rooms"}
     * @param helpAfter the first words of the commands that this group follows, or null if it follows the previous group
     */
    public static CommandGroup lazy(
            String prefixes, Supplier<List<ConsoleCommand<?>>> commands, @Nullable String helpAfter) {
        return new CommandGroup(
                Stream.of(prefixes.split(", "))
                        .map(prefix -> List.of(prefix.split(" ")))
                        .toList(),
                commands,
                helpAfter);
    }

    /** Returns this group with each command replaced by the result of {@code wrapper}, without building them yet. */
    CommandGroup map(UnaryOperator<ConsoleCommand<?>> wrapper) {
        return new CommandGroup(
                prefixes,
                () -> commands().stream().<ConsoleCommand<?>>map(wrapper).toList(),
                helpAfter);
    }

    @Nullable
    String helpAfter() {
        return helpAfter;
    }

    List<ConsoleCommand<?>> commands() {
        return index.get().commands();
    }

    /** Returns the command with exactly these words, or null. */
    @Nullable
    ConsoleCommand<?> named(List<String> words) {
        return covers(words) ? index.get().byPath().get(words) : null;
    }

    /** Adds the command words that may follow {@code words} to {@code next}. */
    void addFollowers(List<String> words, Collection<String> next) {
        if (covers(words)) {
            next.addAll(index.get().followers().getOrDefault(words, Set.of()));
            return;
        }
        for (List<String> prefix : prefixes) {
            if (startsWith(prefix, words)) {
                next.add(prefix.get(words.size()));
            }
        }
    }

    private boolean covers(List<String> words) {
        return prefixes.stream().anyMatch(prefix -> startsWith(words, prefix));
    }

    private Index index(List<ConsoleCommand<?>> commands) {
        Map<List<String>, ConsoleCommand<?>> byPath = new HashMap<>();
        Map<List<String>, Set<String>> followers = new HashMap<>();
        for (ConsoleCommand<?> command : commands) {
            List<String> path = command.path();
            if (!covers(path)) {
                throw new IllegalStateException("the command \"" + command.words()
                        + "\" begins with none of the prefixes of its group; add one to the declaration");
            }
            byPath.putIfAbsent(path, command);
            for (int i = 0; i < path.size(); i++) {
                followers
                        .computeIfAbsent(path.subList(0, i), first -> new HashSet<>())
                        .add(path.get(i));
            }
        }
        for (List<String> prefix : prefixes) {
            if (!byPath.containsKey(prefix) && !followers.containsKey(prefix)) {
                throw new IllegalStateException("no command of its group begins with the prefix \""
                        + String.join(" ", prefix) + "\"; remove it from the declaration");
            }
        }
        return new Index(commands, byPath, followers);
    }

    static boolean startsWith(List<String> whole, List<String> start) {
        return whole.size() >= start.size() && whole.subList(0, start.size()).equals(start);
    }
}
