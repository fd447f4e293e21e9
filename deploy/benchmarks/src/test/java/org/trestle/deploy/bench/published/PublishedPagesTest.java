package org.trestle.deploy.bench.published;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.bench.BenchmarkRunner;
import org.trestle.deploy.bench.Results;
import org.trestle.testing.Repository;

final class PublishedPagesTest {
    private static final Path CHECKOUT = Repository.ROOT;
    private static final String STALE = " is stale; run: deploy/bench published --redraw";

    @Test
    void theReadmeAndTheResultPageMatchTheResultFiles() throws IOException {
        PublishedPages pages = new PublishedPages(CHECKOUT);
        assertEquals(pages.readme(), Files.readString(CHECKOUT.resolve(PublishedPages.README)), "the README" + STALE);
        assertEquals(
                pages.page(), Files.readString(CHECKOUT.resolve(PublishedPages.PAGE)), PublishedPages.PAGE + STALE);
        assertEquals(
                pages.profile(),
                Files.readString(CHECKOUT.resolve(PublishedPages.PROFILE)),
                PublishedPages.PROFILE + STALE);
        assertEquals(
                pages.sizing(),
                Files.readString(CHECKOUT.resolve(PublishedPages.SIZING)),
                PublishedPages.SIZING + STALE);
    }

    @Test
    void theReadmeHasOneTable() throws IOException {
        String readme = new PublishedPages(CHECKOUT).readme();
        assertEquals(1, readme.lines().filter(line -> line.startsWith("|---")).count(), readme);
    }

    @Test
    void everyResultNamesItsCommitAndConditions() throws IOException {
        for (PublishedWorkload workload : PublishedWorkload.values()) {
            if (!Files.exists(CHECKOUT.resolve(PublishedPages.resultFile(workload)))) {
                continue; // The page shows its limits as not measured.
            }
            Results results = BenchmarkRunner.read(CHECKOUT.resolve(PublishedPages.RESULTS), workload.id());
            assertTrue(results.fact("commit").matches("[0-9a-f]{8,}(-dirty)?"), workload.id());
            String conditions = results.fill(workload.conditions + " {host} {load}");
            assertFalse(conditions.contains("?"), conditions);
        }
    }

    @Test
    void theLimitsAreComparedWithTheResults(@TempDir Path checkout) throws IOException {
        String page = pagesWith(checkout, PublishedWorkload.PAUSES, """
                server|Trestle|9.9.9
                workload|Power loss of the node|a bridge's pause in seconds
                sample|Trestle|3
                sample|Trestle|4
                sample|Trestle|9
                workload|Power loss of the node|messages lost
                sample|Trestle|0
                sample|Trestle|0
                sample|Trestle|1
                workload|Drain of the node|a bridge's pause in seconds
                sample|Trestle|0.1
                failed|Trestle|disconnected
                workload|Power loss of the node and the active bridge|a bridge's pause in seconds
                sample|Trestle|11
                """).page();
        assertFalse(page.contains("after its node has failed"), page);
        for (String row : List.of(
                "in a drain of its node: not measured",
                "until its standby serves: **exceeded**",
                "loses or repeats: **exceeded**")) {
            assertTrue(page.contains(row), () -> row + " is not in\n" + page);
        }
    }

    @ParameterizedTest
    @CsvSource({"1.01, 1.04, true", "1.01, 1.025, false", "0.97, 1.05, false", "1.00, 1.08, false"})
    void aPairedRunKeepsItsLimitOnlyIfItsControlsPass(
            String equal, String planted, boolean passes, @TempDir Path checkout) throws IOException {
        PublishedPages pages = pagesWith(checkout, PublishedWorkload.PAIRED, """
                server|Trestle|9.9.9
                workload|All loads|relative CPU time
                sample|Trestle|0.96
                sample|Control: equal|%s
                sample|Control: 5 %% planted|%s
                """.formatted(equal, planted));

        assertEquals(!passes, pages.page().contains("each paired load"), pages.page());
        assertEquals(!passes, pages.page().contains("each paired load: **inconclusive**"), pages.page());
    }

    @Test
    void theResultPageHasRangesAndFailuresButNoNotesOrEarlierRelease(@TempDir Path checkout) throws IOException {
        String page = pagesWithOnly(checkout, """
                fact|baseline|Trestle 0.3.0
                server|Trestle 0.3.0
                server|Trestle|0.4.0
                server|ejabberd
                workload|Chat|saturated, CPU µs/message
                sample|Trestle 0.3.0|100
                sample|Trestle|300|a note
                sample|Trestle|110|a note
                sample|Trestle|150|a note
                sample|ejabberd|420
                failed|ejabberd|a timeout
                """).page();
        assertTrue(page.endsWith("""
                |  | Trestle 0.4.0 | ejabberd |
                |---|---|---|
                | Saturated, CPU µs/message | 150 (110 to 300) | 420; a sample failed: a timeout |
                """), page);
    }

    @Test
    void theThroughputIsLimitedByTheCoresOrTheBusiestThread(@TempDir Path checkout) throws IOException {
        String page = pagesWith(checkout, PublishedWorkload.MEETINGS, """
                workload|Meetings|saturated, CPU µs/message
                sample|Trestle|1000
                workload|Meetings|ten times the size, CPU per message relative to the steady cost
                sample|Trestle|2
                workload|Meetings|saturated, busiest apply thread, CPU µs/message
                sample|Trestle|200
                workload|Meetings|saturated, busiest Raft thread, CPU µs/message
                sample|Trestle|100
                """).sizing();
        assertTrue(page.contains("| Three with 2 each | 3,000, limited by the cores |"), page);
        assertTrue(page.contains("| Three with 4 each | 5,000, limited by the apply thread |"), page);
    }

    @Test
    void theReadmeComparesWithTheClusterOfEjabberd(@TempDir Path checkout) throws IOException {
        PublishedPages pages = pagesWithOnly(checkout, """
                fact|baseline|Trestle 0.3.0
                server|Trestle 0.3.0
                server|Trestle, three nodes|0.4.0
                server|Prosody
                server|ejabberd
                server|ejabberd, three nodes
                workload|Chat|saturated, CPU µs/message
                sample|Trestle 0.3.0|100
                sample|Trestle, three nodes|210
                sample|ejabberd|420
                sample|ejabberd, three nodes|2520
                failed|Prosody|a timeout
                workload|Chat|resident memory in MiB
                sample|Trestle, three nodes|600
                sample|Prosody|40
                sample|ejabberd|200
                sample|ejabberd, three nodes|400
                """);

        String chat = "0.08× the CPU time and **1.5×** the memory at saturation, or (not measured) and";
        assertTrue(pages.readme().contains(chat), pages.readme());
        String change = PublishedPages.comparisonWithBaseline(
                BenchmarkRunner.read(checkout.resolve(PublishedPages.RESULTS), "chat"));
        assertTrue(change.contains("Trestle 0.3.0, the CPU time per message differs by +110.0 %"), change);
    }

    @Test
    void aFailedSampleLeavesItsWorkloadOutOfTheReadme(@TempDir Path checkout) throws IOException {
        String readme = pagesWithOnly(checkout, """
                server|Trestle, three nodes
                workload|Chat|saturated, CPU µs/message
                sample|Trestle, three nodes|100
                failed|Trestle, three nodes|a timeout
                sample|ejabberd, three nodes|900
                workload|Chat|resident memory in MiB
                sample|Trestle, three nodes|1
                sample|ejabberd, three nodes|40
                """).readme();

        assertFalse(readme.contains("×"), readme);
    }

    @ParameterizedTest
    @CsvSource({"1.05, false", "1.06, true"})
    void theShippedOptionsMayCostMoreOnlyDuringTheWarmUp(String steady, boolean exceeds, @TempDir Path checkout)
            throws IOException {
        String page = pagesWith(checkout, PublishedWorkload.SHIPPED, """
                server|Trestle|9.9.9
                workload|The warm-up|relative CPU time
                sample|Trestle|1.5
                workload|A room of 200 at 100/s|relative CPU time
                sample|Trestle|%s
                """.formatted(steady))
                .page();

        assertEquals(exceeds, page.contains("after a minute"), page);
        assertEquals(exceeds, page.contains("after a minute: **exceeded**"), page);
    }

    @Test
    void oneSampleWithALossOrAFailureShowsAmongThePauses(@TempDir Path checkout) throws IOException {
        String readme = readmeWith(checkout, PublishedWorkload.PAUSES, """
                workload|Crash|a bridge's pause in seconds
                sample|Trestle|1
                sample|Trestle|2
                sample|Trestle|4
                workload|Crash|a user's pause in seconds
                sample|Trestle|3
                workload|Crash|messages lost
                sample|Trestle|0
                sample|Trestle|7
                sample|Trestle|0
                workload|Drain|a bridge's pause in seconds
                sample|Trestle|1
                failed|Trestle|disconnected
                """);
        assertTrue(readme.contains("| Crash | 2.0 s | 3.0 s | 7 |"), readme);
        assertTrue(readme.contains("| Drain | failed |"), readme);
    }

    @Test
    void theReadmeShowsADirectBridgeWithItsOwnNumberOfRuns(@TempDir Path checkout) throws IOException {
        String readme = readmeWith(checkout, PublishedWorkload.DIRECT, """
                fact|rounds|2
                workload|Crash of a direct bridge's node|a bridge's pause in seconds
                sample|Trestle|1
                workload|Crash of a direct bridge's node|a user's pause in seconds
                sample|Trestle|3
                workload|Crash of a direct bridge's node|messages lost
                sample|Trestle|1
                sample|Trestle|2
                workload|Drain of a direct bridge's node|a bridge's pause in seconds
                sample|Trestle|1
                """);
        assertTrue(readme.contains("| Crash of a direct bridge's node | 1.0 s | 3.0 s | 3 |"), readme);
        assertFalse(readme.contains("| Drain of a direct bridge's node"), readme);
        assertTrue(readme.contains("runs, or 2 for a direct bridge."), readme);
    }

    @Test
    void theReadmeShowsARealClientWithAndWithoutASetup(@TempDir Path checkout) throws IOException {
        String results = """
                workload|Power loss with only DNS records|Gajim's pause in seconds
                sample|Trestle|190.4
                workload|Crash behind HAProxy|Gajim's pause in seconds
                sample|Trestle|1
                workload|Power loss behind HAProxy|Gajim's pause in seconds
                sample|Trestle|7
                workload|Power loss behind HAProxy|messages lost
                sample|Trestle|2
                workload|Power loss behind an edge|Gajim's pause in seconds
                sample|Trestle|6
                workload|Power loss behind an edge|messages lost
                sample|Trestle|1
                workload|Power loss with floating addresses|Gajim's pause in seconds
                sample|Trestle|9
                """;
        String readme = readmeWith(checkout, PublishedWorkload.CLIENTS, results);
        assertTrue(readme.contains("with only DNS records | | 190 s | 0 | 0 |"), readme);
        assertTrue(readme.contains("power-loss) | | 6–9 s | 3 | 0 |"), readme);

        readme = readmeWith(checkout, PublishedWorkload.CLIENTS, results + "failed|Trestle|no resumption\n");
        assertTrue(readme.contains("power-loss) | | failed |"), readme);
    }

    @Test
    void theResultPageHasTheTotalOfTheLosses(@TempDir Path checkout) throws IOException {
        String page = pagesWith(checkout, PublishedWorkload.PAUSES, """
                server|Trestle
                workload|Crash|a bridge's pause in seconds
                sample|Trestle|1
                workload|Crash|messages lost
                sample|Trestle|0|of 10
                sample|Trestle|7|of 12
                sample|Trestle|1|of 11
                workload|Drain|messages lost
                sample|Trestle|0|of 10
                """).page();
        assertTrue(page.contains("| Messages lost |\n|---|---|---|\n| Crash | 1.00 | 8 |\n| Drain |  | 0 |\n"), page);
    }

    private static String readmeWith(Path checkout, PublishedWorkload workload, String results) throws IOException {
        return pagesWith(checkout, workload, results).readme();
    }

    private static PublishedPages pagesWithOnly(Path checkout, String results) throws IOException {
        Files.copy(CHECKOUT.resolve(PublishedPages.README), checkout.resolve(PublishedPages.README));
        Files.createDirectories(checkout.resolve(PublishedPages.RESULTS));
        Files.writeString(
                checkout.resolve(PublishedPages.resultFile(PublishedWorkload.CHAT)), results.replace('|', '\t'));
        return new PublishedPages(checkout);
    }

    private static PublishedPages pagesWith(Path checkout, PublishedWorkload workload, String results)
            throws IOException {
        PublishedBench.copyPages(CHECKOUT, checkout);
        Files.writeString(checkout.resolve(PublishedPages.resultFile(workload)), results.replace('|', '\t'));
        return new PublishedPages(checkout);
    }
}
