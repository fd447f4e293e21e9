package org.trestle.runtime.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.trestle.runtime.shell.CommandLineInvocation;

/** Commands and their output fields are built at their first use. */
final class CommandCatalogTest {
    private final List<String> built = new ArrayList<>();
    private final CommandDispatcher commands = new CommandDispatcher(new CommandCatalog(List.of(
            group("xmpp room", "xmpp room list", "xmpp room del"),
            group("xmpp user, user", "xmpp user list", "user list"),
            group("node", "node drain"))));

    @Test
    void aCommandBuildsOnlyItsGroupAndItsFieldsOnce() throws IOException {
        assertEquals(List.of(), built);
        assertEquals("xmpp room list\n", run(false, "xmpp room list"));
        assertEquals("xmpp room list\n", run(false, "room list"));
        assertEquals("xmpp room list\n", run(true, "xm ro li"));
        assertEquals(List.of("group xmpp room", "fields xmpp room list"), built);
    }

    @Test
    void anUnknownCommandNamesThoseThatAreNotBuiltYet() throws IOException {
        String error = run(false, "xmpp something");
        assertTrue(error.contains("available: room, user"), error);
        assertEquals(List.of(), built);
    }

    @Test
    void helpBuildsNoFields() throws IOException {
        String help = run(false, "help");
        assertTrue(help.contains("xmpp room del") && help.contains("node drain"), help);
        assertEquals(List.of("group xmpp room", "group xmpp user, user", "group node"), built);
    }

    @Test
    void thePrefixesMustFitTheCommands() {
        assertEquals(
                "the command \"xmpp rooms\" begins with none of the prefixes of its group; add one to the declaration",
                mistakeIn(group("xmpp room", "xmpp room list", "xmpp rooms")));
        assertEquals(
                "no command of its group begins with the prefix \"node\"; remove it from the declaration",
                mistakeIn(group("xmpp room, node", "xmpp room list")));
    }

    private static String mistakeIn(CommandGroup group) {
        return String.valueOf(assertThrows(IllegalStateException.class, new CommandCatalog(List.of(group))::all)
                .getMessage());
    }

    private CommandGroup group(String prefixes, String... names) {
        return CommandGroup.lazy(
                prefixes,
                () -> {
                    built.add("group " + prefixes);
                    return Stream.of(names)
                            .<ConsoleCommand<?>>map(this::command)
                            .toList();
                },
                null);
    }

    private ConsoleCommand<String> command(String words) {
        OutputFields<String> result = OutputFields.of(fields -> {
            built.add("fields " + words);
            return fields.withText(text -> text + "\n");
        });
        return ConsoleCommand.readOnly(words, "", "prints its name", result, request -> words);
    }

    private String run(boolean mayAbbreviate, String line) throws IOException {
        RecordingTerminal terminal = new RecordingTerminal();
        commands.run(
                new CommandLineInvocation("trestle", List.of(line.split(" "))),
                terminal,
                new CommandDispatcher.ConsoleUser(ConsoleCommand.Permission.CHANGE, mayAbbreviate, null));
        return terminal.shown();
    }
}
