package org.trestle.runtime.console;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * All commands of a program. A search builds only the {@linkplain CommandGroup groups} that can match, and {@link #all} builds
 * every group. Both load classes, so an event loop must not call them. Thread-safe.
 */
public final class CommandCatalog {
    private final List<CommandGroup> groups;
    private final Lazy<List<ConsoleCommand<?>>> all = new Lazy<>(this::inHelpOrder);

    public CommandCatalog(List<CommandGroup> groups) {
        this.groups = List.copyOf(groups);
    }

    /** Returns the catalog of commands that are already built. */
    public static CommandCatalog of(List<ConsoleCommand<?>> commands) {
        return new CommandCatalog(List.of(CommandGroup.of(commands)));
    }

    /** Returns this catalog with each command replaced by the result of {@code wrapper}, without building them yet. */
    public CommandCatalog map(UnaryOperator<ConsoleCommand<?>> wrapper) {
        return new CommandCatalog(
                groups.stream().map(group -> group.map(wrapper)).toList());
    }

    /** Returns all commands in the order of help. */
    public List<ConsoleCommand<?>> all() {
        return all.get();
    }

    /** Returns the first command with exactly these words, or null. */
    public @Nullable ConsoleCommand<?> named(List<String> words) {
        for (CommandGroup group : groups) {
            ConsoleCommand<?> command = group.named(words);
            if (command != null) {
                return command;
            }
        }
        return null;
    }

    /** Returns the command words that may follow these words, in alphabetical order. */
    Set<String> next(List<String> words) {
        Set<String> next = new TreeSet<>();
        groups.forEach(group -> group.addFollowers(words, next));
        return next;
    }

    /** Groups that follow the same words keep their order. */
    private List<ConsoleCommand<?>> inHelpOrder() {
        List<ConsoleCommand<?>> ordered = new ArrayList<>();
        Map<String, List<ConsoleCommand<?>>> moved = new LinkedHashMap<>();
        for (CommandGroup group : groups) {
            String words = group.helpAfter();
            (words == null ? ordered : moved.computeIfAbsent(words, first -> new ArrayList<>()))
                    .addAll(group.commands());
        }
        moved.forEach((words, commands) -> ordered.addAll(indexAfter(words, ordered), commands));
        return List.copyOf(ordered);
    }

    private static int indexAfter(String words, List<ConsoleCommand<?>> commands) {
        for (int index = commands.size(); index > 0; index--) {
            if ((commands.get(index - 1).words() + " ").startsWith(words + " ")) {
                return index;
            }
        }
        return commands.size();
    }
}
