package org.trestle.deploy.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The manual spells each command as the generated reference does: with {@code xmpp} or {@code trestle}, the only programs
 * that every installation has.
 */
final class ManualCommandsTest {
    private static final Path ROOT = Path.of("..");
    private static final Pattern DEFINITION = Pattern.compile("(?m)^\\| `((?:xmpp|trestle)(?: [a-z][\\w-]*)*)");

    /** Matches a fenced block, a code span, or a line of an indented block. */
    private static final Pattern CODE =
            Pattern.compile("(?ms)^ *```(\\w*)\n(.*?)^ *```|`([^`]+)`|^ {4}([a-z$][^`\n]*)$");

    private static final Pattern WORDS =
            Pattern.compile("(?m)(?:^ *(?:\\$ )?|\\| |\\$\\()(?:sudo )?([a-z]+(?: [a-z][\\w-]*)+)");

    private final List<String> commands = new ArrayList<>();

    ManualCommandsTest() throws IOException {
        // The reference describes these outside its tables, or in the row of another command.
        commands.addAll(List.of("xmpp help", "trestle help", "trestle edge run"));
        DEFINITION
                .matcher(Files.readString(ROOT.resolve("docs/reference/commands.md")))
                .results()
                .forEach(definition -> commands.add(definition.group(1)));
    }

    @Test
    void everyPageUsesCommandsThatExistInThePackage() throws IOException {
        assertTrue(commands.size() > 100, "the commands were found");
        List<String> wrong = new ArrayList<>();
        try (Stream<Path> files =
                Stream.concat(Files.walk(ROOT.resolve("docs")), Stream.of(ROOT.resolve("README.md")))) {
            for (Path page : files.filter(ManualCommandsTest::isInstructions).toList()) {
                misspelled(Files.readString(page)).forEach(words -> wrong.add(page + ": " + words));
            }
        }
        assertEquals(List.of(), wrong, "write these as in docs/reference/commands.md");
    }

    @Test
    void otherSpellingsAreFound() {
        assertEquals(
                List.of("probe server example", "trestle xmpp doctor", "trestle turn fly", "turn status"),
                misspelled("""
                        Run `probe server example.org`, `trestle xmpp doctor`, `trestle turn fly` or `trestle turn status`.

                        ```sh
                        xmpp user add alice
                        sudo turn status
                        ```
                        """));
    }

    /** The reports of measurements are written by programs, and give no instructions. */
    private static boolean isInstructions(Path file) {
        return file.toString().endsWith(".md") && !file.getParent().toString().matches(".*/(bench|measured)");
    }

    private List<String> misspelled(String markdown) {
        return CODE.matcher(markdown)
                .results()
                .map(ManualCommandsTest::typedText)
                .flatMap(code -> WORDS.matcher(code).results())
                .map(words -> words.group(1))
                .filter(words -> words.matches("(xmpp|trestle) .*") ? !exists(words) : exists("trestle " + words))
                .toList();
    }

    /** Returns the text of a code span or block, or nothing for a block that is not a shell script. */
    private static String typedText(MatchResult code) {
        if (code.group(2) != null) {
            return code.group(1).matches("(sh)?") ? code.group(2) : "";
        }
        return code.group(3) != null ? code.group(3).replaceAll("\\s+", " ") : code.group(4);
    }

    /** Returns whether the words are a group of commands, or a command with any arguments. */
    private boolean exists(String words) {
        return commands.stream()
                .anyMatch(command -> (command + " ").startsWith(words + " ")
                        || (words.startsWith(command + " ") && takesArguments(command)));
    }

    /** After a word such as "xmpp", which is both a command and a group, another word must be a subcommand. */
    private boolean takesArguments(String command) {
        return commands.stream().noneMatch(other -> other.startsWith(command + " "));
    }
}
