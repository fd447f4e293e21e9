package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.RecordingTerminal;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.shell.CommandLineInvocation;
import tools.jackson.core.JsonParser;

/**
 * Every command, argument, flag, {@code --json} field and option of the last release still exists. The file
 * {@code released/surface-35189b70.txt} lists one item per line. Routes and metrics need a
 * running node, so {@code ReleasedDataIT} checks those.
 */
final class ReleasedSurfaceTest {
    /** This command failed when the list was recorded. Every failure has these fields, and the dialogues check them. */
    private static final Set<String> FIELDS_OF_A_FAILURE =
            Set.of("xmpp federation status .error", "xmpp federation status .code", "xmpp federation status .success");

    @TempDir
    Path data;

    private CommandDispatcher commands;

    @BeforeEach
    void open() throws IOException {
        commands = new FakeNode(data).commands();
    }

    private static List<String> released(String kind) throws IOException {
        try (InputStream file = Objects.requireNonNull(
                ReleasedSurfaceTest.class.getResourceAsStream("/released/surface-35189b70.txt"))) {
            List<String> items = new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(kind + " "))
                    .map(line -> line.substring(kind.length() + 1))
                    .toList();
            assertTrue(items.size() > 40, kind);
            return items;
        }
    }

    /**
     * Each released command must accept the minimum and maximum number of arguments that it allowed, and each of its
     * flags.
     */
    @Test
    void commandsAcceptReleasedArguments() throws IOException {
        List<String> gone = new ArrayList<>();
        for (String line : released("command")) {
            ConsoleCommand<?> verb = commands.find(List.of(line.split(" [<\\[]")[0].split(" ")));
            if (verb == null
                    || !acceptsAllOf(verb.usage(), line.substring(verb.words().length()))) {
                gone.add(line);
            }
        }
        assertEquals(List.of(), gone);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void resultsKeepReleasedFields() throws IOException {
        List<String> gone = new ArrayList<>();
        for (String line : released("json")) {
            String words = line.substring(0, line.indexOf('.')).strip();
            String field = line.substring(line.indexOf('.'));
            String place = field.replace("[]", "/items").replace(".", "/properties/");
            if (!described(words).contains(place) && !FIELDS_OF_A_FAILURE.contains(line)) {
                gone.add(line);
            }
        }
        assertEquals(List.of(), gone);
    }

    /** Returns the JSON pointers that exist in the schema of a command's result. */
    private Set<String> described(String words) throws IOException {
        List<String> typed = new ArrayList<>(List.of(words.split(" ")));
        String program = typed.remove(0);
        typed.addAll(List.of("help", "--json"));
        RecordingTerminal terminal = new RecordingTerminal();
        commands.run(new CommandLineInvocation(program, typed), terminal);
        Set<String> places = new TreeSet<>();
        try (JsonParser parser = Json.parser(terminal.shown())) {
            String result = "/commands/0/result";
            while (parser.nextToken() != null) {
                String place = parser.streamReadContext().pathAsPointer().toString();
                if (place.startsWith(result)) {
                    places.add(place.substring(result.length()));
                }
            }
        }
        return places;
    }

    /** Returns whether today's usage accepts every command line that the released one accepts. */
    private static boolean acceptsAllOf(Usage today, String released) {
        Usage before = Usage.of(released);
        int required = (int)
                before.arguments().stream().filter(Usage.Parameter::required).count();
        return today.missing(required) == null
                && before.maxArguments() <= today.maxArguments()
                && before.options().stream()
                        .allMatch(option -> today.options().stream()
                                .anyMatch(own -> own.name().equals(option.name())
                                        && (own.type() == Usage.Type.FLAG) == (option.type() == Usage.Type.FLAG)));
    }

    @Test
    void aUsageMustAcceptAllReleasedArguments() {
        Usage today = Usage.of("<name> [<file>] [--force] [--wait TIME]");
        assertTrue(acceptsAllOf(today, "<name> [--wait TIME]"));
        assertFalse(acceptsAllOf(today, "[<name>]"), "the name has become required");
        assertFalse(acceptsAllOf(today, "<name> [<file>] [<root>]"), "the argument root was removed");
        assertFalse(acceptsAllOf(today, "<name> [--now]"), "the option was removed");
        assertFalse(acceptsAllOf(today, "<name> [--wait]"), "the option now requires a value");
    }

    @Test
    void releasedOptionsStillExist() throws IOException {
        Config reference = ConfigFactory.parseResources(ReleasedSurfaceTest.class.getClassLoader(), "reference.conf");
        assertNotNull(reference.getConfig("trestle"));
        List<String> gone = released("option").stream()
                .filter(option -> !reference.hasPathOrNull(option))
                .toList();
        assertEquals(List.of(), gone);
    }
}
