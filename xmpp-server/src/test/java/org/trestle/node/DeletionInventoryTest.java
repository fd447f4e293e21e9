package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.testing.GeneratedPage;
import org.trestle.testing.Repository;

/** The {@link DeletionInventory} is complete, its tests exist, and the manual shows it. */
final class DeletionInventoryTest {
    @Test
    void everyCommandAndRouteThatChangesSomethingIsListed() throws IOException {
        Stream<String> commands = Capabilities.commands().commands().stream()
                .filter(command -> command.permission() == ConsoleCommand.Permission.CHANGE)
                .map(ConsoleCommand::words);
        // ReferencePagesTest keeps this page equal to the routes.
        Stream<String> routes = Pattern.compile("\\| DELETE \\| `([^`]+)`")
                .matcher(Files.readString(Repository.file("docs/reference/http-api.md")))
                .results()
                .map(route -> route.group(1));
        List<String> existing = Stream.concat(commands, routes).toList();
        List<String> listed = Stream.concat(
                        DeletionInventory.proofs().stream().flatMap(proof -> proof.names().stream()),
                        Stream.of(DeletionInventory.WITHOUT_DELETION.strip().split(",\\s+")))
                .toList();

        assertEquals(
                List.of(),
                existing.stream().filter(each -> !listed.contains(each)).toList(),
                "give each a row and a test in DeletionInventory, or list it there in WITHOUT_DELETION");
        assertEquals(
                List.of(),
                listed.stream().filter(each -> !existing.contains(each)).toList(),
                "these do not exist");
    }

    @Test
    void everyCitedTestExists() throws IOException {
        Map<String, List<Path>> files = Repository.files().stream()
                .collect(Collectors.groupingBy(file -> file.getFileName().toString()));
        List<String> absent = new ArrayList<>();
        for (DeletionInventory.Proof proof : DeletionInventory.proofs()) {
            for (String test : proof.tests().split(" ", -1)) {
                if (!exists(test, proof.names(), files)) {
                    absent.add(test + " for " + proof.names());
                }
            }
        }
        assertEquals(List.of(), absent);
    }

    private static boolean exists(String test, List<String> commands, Map<String, List<Path>> files)
            throws IOException {
        if (test.equals(DeletionInventory.PROBE)) {
            return commands.stream().allMatch(command -> DeletionScopeTest.PROBES.contains("|" + command));
        }
        String[] parts = test.split("#", -1);
        StringBuilder text = new StringBuilder();
        for (Path file : files.getOrDefault(parts.length == 1 ? test : parts[0] + ".java", List.of())) {
            text.append(Files.readString(file));
        }
        return parts.length == 1
                ? commands.stream().allMatch(command -> text.indexOf(command) >= 0)
                : text.indexOf("void " + parts[1] + "(") >= 0;
    }

    @Test
    void theManualShowsTheInventory() throws IOException {
        GeneratedPage page = new GeneratedPage("deletion.md", "What deletes data", """
                Everything that deletes stored data either touches only what you name, or refuses and names the rest. The routes in `/api/v2` and the web
                console run these commands. `trestle data set-aside` deletes nothing, and `apt purge` a node's whole data directory.
                """);
        addRows(page.section("Commands"), DeletionInventory.COMMANDS);
        addRows(page.section("Requests"), DeletionInventory.REQUESTS);
        addRows(page.section("Background tasks"), DeletionInventory.TASKS);
        page.verify();
    }

    private static void addRows(GeneratedPage page, List<DeletionInventory.Row> rows) {
        page.row("What", "Deletes", "Keeps or refuses");
        for (DeletionInventory.Row row : rows) {
            String commands = row.proofs().stream()
                    .flatMap(proof -> proof.names().stream())
                    .map(name -> (name.startsWith("xmpp ") ? "`" : "`trestle ") + name + "`")
                    .collect(Collectors.joining(", "));
            page.row(Objects.requireNonNullElse(row.label(), commands), row.deletes(), row.limit());
        }
    }
}
