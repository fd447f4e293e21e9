package org.trestle.admin.capability;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.ConsoleCommand;

/**
 * Commands that help shows together.
 *
 * @param helpAfter the first words of the commands that this group follows, or null if it follows the previous group
 */
record CommandGroup(
        List<ConsoleCommand<?>> commands, @Nullable String helpAfter) {
    /** Returns the commands of all groups. Groups that follow the same words keep their order. */
    static List<ConsoleCommand<?>> inHelpOrder(List<CommandGroup> groups) {
        List<ConsoleCommand<?>> all = new ArrayList<>();
        Map<String, List<ConsoleCommand<?>>> moved = new LinkedHashMap<>();
        for (CommandGroup group : groups) {
            String words = group.helpAfter();
            (words == null ? all : moved.computeIfAbsent(words, first -> new ArrayList<>())).addAll(group.commands());
        }

        moved.forEach((words, commands) -> all.addAll(indexAfter(words, all), commands));
        return List.copyOf(all);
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
