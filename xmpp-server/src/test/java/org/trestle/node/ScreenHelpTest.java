package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.HelpTopic;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.Terminal;

/** Tests the help on a terminal. The dialogues test its form in a pipe. */
final class ScreenHelpTest {
    private static final CommandDispatcher COMMANDS = Capabilities.commands();
    private static final List<HelpTopic> TOPICS = HelpTopic.all(COMMANDS.commands());

    private record Screen(StringBuilder text, boolean isScreen) implements Terminal {
        @Override
        public void out(String more) {
            text.append(more);
        }

        @Override
        public void err(String more) {
            text.append(more);
        }

        @Override
        public byte[] file(String name) {
            throw new AssertionError(name);
        }

        @Override
        public String secret(String prompt) {
            throw new AssertionError(prompt);
        }
    }

    private static String run(String line, boolean onScreen) throws IOException {
        Screen screen = new Screen(new StringBuilder(), onScreen);
        List<String> words = List.of(line.split(" "));
        COMMANDS.run(new CommandLineInvocation(words.get(0), words.subList(1, words.size())), screen);
        return screen.text().toString();
    }

    private static String narrow(String line) throws IOException {
        String text = run(line, true);
        assertEquals(List.of(), text.lines().filter(each -> each.length() > 80).toList(), line);
        return text;
    }

    /** These commands have no node, which they notice only after their arguments have been accepted. */
    private static void assertValid(String line) throws IOException {
        assertEquals("FAILURE: no node is running\n", run(line, true), line);
    }

    @ParameterizedTest
    @ValueSource(strings = {"xmpp help", "xmpp --help", "trestle help", "trestle"})
    void theOverviewFitsOneScreenAndShowsTenValidCommands(String line) throws IOException {
        List<String> lines = narrow(line).lines().toList();
        assertTrue(lines.size() <= 22, "the command line and the next prompt need two of the 24 lines");
        List<String> commands =
                lines.stream().filter(each -> each.matches("  [a-z].*")).toList();
        assertEquals(10, commands.size());
        for (String each : commands) {
            assertValid(each.strip().replaceFirst("  .*", ""));
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void everyTopicIsListedAndHasAValidExample() throws IOException {
        for (HelpTopic topic : TOPICS) {
            String help = topic.words().startsWith("xmpp ") ? "xmpp help" : "trestle help";
            String name = topic.words().replace("xmpp ", "");
            assertTrue(
                    Pattern.compile("(?m)[ ,] " + name + "(,|$)")
                            .matcher(narrow(help))
                            .find(),
                    name);
            assertTrue(narrow(help + " " + name).contains("Example:\n  " + topic.example()), name);
            assertFalse(run(help + " " + name, false).startsWith("FAILURE"), name);
            assertValid(topic.example());
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void everyCommandHasOneTopicAndShowsAllItsOptions() throws IOException {
        for (ConsoleCommand<?> command : COMMANDS.commands()) {
            if (!command.words().equals("xmpp")) {
                assertEquals(
                        1,
                        TOPICS.stream().filter(topic -> topic.contains(command)).count(),
                        command.words());
                assertTrue(
                        narrow("trestle help " + command.words())
                                .replaceAll("\\s+", " ")
                                .contains(command.line()),
                        command.words());
            }
        }
    }

    @Test
    void theCompleteListAndJsonAreTheSameAsInAPipe() throws IOException {
        assertEquals(run("xmpp help", false), run("xmpp help --all", true));
        assertEquals(run("xmpp help --json", false), run("xmpp help --json", true));
    }
}
