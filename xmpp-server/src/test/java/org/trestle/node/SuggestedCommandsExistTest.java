package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.runtime.console.CommandMatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.testing.Repository;

/** Every console command that a message, a page or a text suggests must exist, with the options that it names. */
final class SuggestedCommandsExistTest {
    private static final Path WEB = Repository.file("xmpp-server/admin/src/main/resources/web");
    private static final List<ConsoleCommand<?>> COMMANDS =
            Capabilities.commands().commands();
    private static final CommandMatcher MATCHER = new CommandMatcher(COMMANDS);
    private static final Set<String> FAMILIES = MATCHER.next(List.of());
    private static final String COMMAND = "((?:trestle |(?:" + String.join("|", FAMILIES) + ") )";

    /** The commands that the launcher runs without a node. */
    private static final Pattern LAUNCHER = Pattern.compile(
            "trestle (run|dev|doctor|config check|prepare|help|data set-aside|edge init|edge run|turn --config|…)( .*)?");

    /** Returns why the command line cannot be run, or null if it can. An ellipsis stands for a computed part. */
    private static @Nullable String problem(String line) {
        List<String> words = new ArrayList<>(List.of(line.strip().split(" +")));
        if (LAUNCHER.matcher(line).matches()) {
            return null;
        }
        if (words.get(0).equals("trestle")) {
            words.remove(0);
        }
        ConsoleCommand<?> command = MATCHER.find(words);
        if (command == null) {
            List<String> fixed = words.stream()
                    .takeWhile(word -> !word.contains("…") && !word.matches("-*help"))
                    .toList();
            return MATCHER.next(fixed).isEmpty() ? "no such command" : null;
        }
        return words.stream()
                .filter(word -> word.matches("--[a-z-]+") && !word.matches("--(json|help|node)"))
                .filter(option -> command.usage().option(option) == null)
                .findFirst()
                .map(option -> "no option " + option)
                .orElse(null);
    }

    private static void assertExist(Path root, String suffix, UnaryOperator<String> prepare, String regex, int atLeast)
            throws IOException {
        Pattern pattern = Pattern.compile(regex);
        List<String> problems = new ArrayList<>();
        int found = 0;
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file :
                    files.filter(each -> each.toString().matches(suffix)).toList()) {
                for (Matcher match = pattern.matcher(prepare.apply(Files.readString(file))); match.find(); found++) {
                    String problem = problem(match.group(1));
                    if (problem != null) {
                        problems.add(file.getFileName() + ": " + match.group(1) + ": " + problem);
                    }
                }
            }
        }
        assertEquals(List.of(), problems);
        assertTrue(found >= atLeast, "only " + found + " commands were found; has the way of quoting them changed?");
    }

    @Test
    void detectsUnknownCommandsAndOptions() {
        assertNull(problem("trestle turn public-ip <address>"));
        assertEquals("no such command", problem("turn publicip …"));
        assertEquals("no option --now", problem("xmpp enable --now"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void inJavaMessages() throws IOException {
        UnaryOperator<String> joinLiterals = source ->
                source.replaceAll("(?<!\\\\)\"\\s*\\+\\s*\"", "").replaceAll("(?<!\\\\)\"\\s*\\+[^\";]+\\+\\s*\"", "…");
        assertExist(
                Path.of(".."),
                "\\.\\./([a-z-]+/){1,2}src/main/java/.*\\.java",
                joinLiterals,
                "\\\\\"" + COMMAND + "[^\"\\\\\n]*)\\\\\"",
                200);
    }

    @Test
    void inScripts() throws IOException {
        assertExist(
                WEB,
                ".*\\.js",
                source -> source.replaceAll("\\$\\{[^}]*}", "…"),
                "(?:commandLine\\(|query\\(|execute\\(|typed: |command: )['`]" + COMMAND + "[^'`]*)['`]",
                10);
    }

    @Test
    void inTextsOfAllLanguages() throws IOException {
        assertExist(WEB, ".*/texts/.*\\.json", text -> text, "[“«「][  ]?" + COMMAND + "[ -~]*?)[  ]?[”»」]", 4);
    }

    /** The package installs only {@code trestle} and {@code xmpp}, and not in a directory named {@code bin}. */
    @Test
    void pagesSuggestOnlyProgramsThatEveryInstallationHas() throws IOException {
        String components = Files.readString(WEB.resolve("shared/components.js"));
        Matcher list = Pattern.compile("COMMAND_FAMILIES = '([a-z|]+)'").matcher(components);
        assertTrue(list.find());
        Set<String> prefixed = new TreeSet<>(FAMILIES);
        prefixed.remove("xmpp");
        prefixed.removeAll(List.of(list.group(1).split("\\|")));
        assertEquals(Set.of(), prefixed, "add these to COMMAND_FAMILIES in components.js");
        Pattern unqualified = Pattern.compile("bin/trestle|[“«「][  ]?(" + list.group(1) + ") [a-z]");
        try (Stream<Path> files = Files.walk(WEB)) {
            for (Path file : files.filter(each -> each.toString().matches(".*\\.(js|json|html)"))
                    .toList()) {
                Matcher match = unqualified.matcher(Files.readString(file));
                assertFalse(match.find(), () -> file + ": " + match.group());
            }
        }
    }
}
