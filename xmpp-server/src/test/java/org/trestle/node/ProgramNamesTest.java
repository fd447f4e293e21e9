package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.RecordingTerminal;
import org.trestle.runtime.shell.CommandLineInvocation;

/** Every unambiguous command works as {@code xmpp …} and as {@code trestle …}. Here, each command prints its own name. */
final class ProgramNamesTest {
    private static final CommandDispatcher COMMANDS = new CommandDispatcher(Capabilities.commands().commands().stream()
            .<ConsoleCommand<?>>map(
                    command -> ConsoleCommand.change(command.words(), "", "", any -> Confirmation.of(command.words())))
            .toList());

    private static String run(String line, boolean overSsh) throws IOException {
        List<String> words = List.of(line.split(" "));
        RecordingTerminal terminal = new RecordingTerminal();
        COMMANDS.run(
                new CommandLineInvocation(words.get(0), words.subList(1, words.size())),
                terminal,
                new CommandDispatcher.ConsoleUser(ConsoleCommand.Permission.CHANGE, overSsh, null));
        return terminal.shown().strip().replaceFirst("^SUCCESS: (trestle )?", "");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void onlyAmbiguousWordsNeedTheirOwnProgram() throws IOException {
        Set<String> ambiguous = new TreeSet<>();
        for (ConsoleCommand<?> command : COMMANDS.commands()) {
            String words = command.words();
            assertEquals(words, run("trestle " + words, false));
            String other = words.startsWith("xmpp") ? words.replaceFirst("xmpp", "trestle") : "xmpp " + words;
            if (!words.equals("xmpp") && !run(other, false).equals(words)) {
                ambiguous.add(other.split(" ")[1]);
            }
        }
        assertEquals(
                "certs disable drain enable export listen log refusals restart status user",
                String.join(" ", ambiguous));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            trestle restart            | false | did you mean "xmpp restart"
            trestle user disable kim   | false | did you mean "xmpp user disable"?
            xmpp user role kim admin   | false | did you mean "trestle user role"?
            trestle cluster statsu     | false | did you mean "xmpp cluster status"?
            trestle callBridge list    | false | xmpp callbridge list
            trestle cluster help       | false | xmpp cluster invite
            xmpp help node             | false | node undrain
            trestle cluster st         | true  | xmpp cluster status
            trestle xmpp call list     | true  | xmpp callbridge list
            """)
    void answers(String line, boolean overSsh, String expected) throws IOException {
        String output = run(line, overSsh);
        assertTrue(output.contains(expected), output);
    }
}
