package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.trestle.node.RandomContent.View;

/**
 * What goes in comes out. After a backup and a restore, and after an export and an import, the users of a real node see the same
 * content in the same order, also when every background task has run. Only what the manual lists may be missing from an export.
 */
@Tag("slow")
@Tag("selection")
final class RoundTripPropertyTest {
    /** A cleanup takes several steps, each of which schedules the next. */
    private static final int ROUNDS_OF_TASKS = 8;

    private static final int MAX_CHARS_SHOWN = 1_500;

    private final Map<String, byte[]> files = new HashMap<>();
    private EarlyTimers timers = new EarlyTimers();
    private int webPort;

    @TempDir
    Path place;

    static LongStream seeds() {
        return LongStream.iterate(Long.getLong("trestle.seed", 1), seed -> seed + 1)
                .limit(Integer.getInteger("trestle.seeds", 1));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aRoundTripChangesNothing(long seed) throws Exception {
        RandomContent content = new RandomContent(seed, files);
        Map<View, List<String>> expected;
        String report;
        try (NodeUnderTest original = start("original")) {
            original.run("xmpp domain example.com");
            content.fill(original, webPort);
            runAllTasks(original);
            original.run("backup snapshot all");
            report = original.run("xmpp export all.xml");
            expected = content.read(original, webPort, false);
        }
        String documented = documentedOmissions();
        expected.forEach((view, seen) -> {
            assertFalse(seen.isEmpty(), view.name());
            assertTrue(report.contains(view.omission()), view + " is not in " + report);
            assertTrue(documented.contains(view.omission()), view + " is not in the manual");
        });
        try (NodeUnderTest restored = start("restored")) {
            restored.run("backup restore all");
            runAllTasks(restored);
            assertSameViews("restore", expected, content.read(restored, webPort, false));
        }
        try (NodeUnderTest imported = start("imported")) {
            imported.run("xmpp domain example.com");
            NodeUnderTest.Result result = imported.attempt("xmpp import all.xml --json");
            assertTrue(result.exit() == 0 && result.text().contains("\"skipped\":0,"), result::toString);
            runAllTasks(imported);
            assertSameViews("import", expected, content.read(imported, webPort, true));
        }
    }

    private NodeUnderTest start(String name) throws Exception {
        timers = new EarlyTimers();
        NodeUnderTest node = new NodeUnderTest(place, name, files);
        webPort = node.clientPort + 4;
        return node.with("turn.enabled = false")
                .with("clients.plain-on-loopback = true")
                .with("listen.web = " + webPort)
                .start(timers::wrap)
                .awaitServing();
    }

    private void runAllTasks(NodeUnderTest node) throws Exception {
        for (int round = 0; round < ROUNDS_OF_TASKS; round++) {
            timers.runPending();
            // These changes are applied after those that the tasks have submitted.
            node.run("xmpp motd add wait");
            node.run("xmpp motd del");
        }
    }

    private static String documentedOmissions() throws Exception {
        String page = Files.readString(Path.of("../docs/how-to/migrate.md"));
        return page.substring(page.indexOf("## Export"), page.indexOf("## What an import does"));
    }

    private static void assertSameViews(
            String after, Map<View, List<String>> expected, Map<View, List<String>> actual) {
        actual.forEach((view, seen) -> {
            List<String> original = Objects.requireNonNull(expected.get(view));
            String where = "after the " + after + ": " + view.name();
            for (int i = 0; i < Math.min(original.size(), seen.size()); i++) {
                String wanted = original.get(i);
                String found = seen.get(i);
                assertTrue(
                        wanted.equals(found),
                        where + ", item " + i + ": expected " + shorten(wanted) + " but found " + shorten(found));
            }
            assertEquals(original.size(), seen.size(), where);
        });
    }

    private static String shorten(String text) {
        return text.substring(0, Math.min(text.length(), MAX_CHARS_SHOWN));
    }
}
