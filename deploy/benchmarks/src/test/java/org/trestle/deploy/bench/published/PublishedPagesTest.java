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
                """).profile();
        for (String row : List.of(
                "after its node has failed | 8 s | 9.9.9 | [kept](../bench/results.md#pauses) |",
                "in a drain of its node | 1 s | 9.9.9 | [not measured]",
                "until its standby serves | 10 s | 9.9.9 | [**exceeded**]",
                "loses or repeats | 0 | 9.9.9 | [**exceeded**]")) {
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

        String verdict = passes ? "[kept]" : "[**inconclusive**]";
        assertTrue(pages.profile().contains("the previous release | 9.9.9 | " + verdict), pages.profile());
        assertEquals(!passes, pages.page().contains("This run is inconclusive"));
    }

    @Test
    void aGoalIsARatioOfMediansOrTheWorstOverload(@TempDir Path checkout) throws IOException {
        String storms = pagesWith(checkout.resolve("storms"), PublishedWorkload.FAILOVER, """
                workload|Young|seconds until all are back
                sample|Trestle|11
                sample|Trestle|12
                sample|Trestle|30
                sample|ejabberd, three nodes|10
                workload|Warm|seconds until those of one node are back
                sample|Trestle|1
                """)
                .page();
        assertTrue(storms.contains("just started | 1.20 | 1.2 | [met]"), storms);
        assertTrue(storms.contains("warm nodes |  | 0.9 | [not measured]"), storms);
        String overload = pagesWith(checkout.resolve("overload"), PublishedWorkload.STRESS, """
                workload|Overload|throughput in % below the peak
                sample|Trestle|5
                sample|Trestle|21
                sample|Trestle|6
                """)
                .page();
        assertTrue(overload.contains("below the peak | 21.0 | 20 | [**missed**]"), overload);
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
    void theReadmeComparesWithThePeersButNotWithTheEarlierRelease(@TempDir Path checkout) throws IOException {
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

        assertTrue(pages.readme().contains("""
                **win** on CPU time at saturation (2.0–12× against ejabberd).
                At worst, they **lose** on memory (3.0× against ejabberd, 15× against Prosody).
                """), pages.readme());
        assertTrue(pages.page().contains("Trestle 0.3.0, the CPU time per message differs by +110.0 %"), pages.page());
    }

    @Test
    void oneWorseRowOrAFailedRunMakesASubjectALoss(@TempDir Path checkout) throws IOException {
        String readme = pagesWithOnly(checkout, """
                server|Trestle, three nodes
                server|Prosody
                server|ejabberd
                workload|Chat|saturated, CPU µs/message
                sample|Trestle, three nodes|100
                sample|Prosody|900
                sample|ejabberd|900
                workload|Call bridge|CPU µs/IQ round trip
                sample|Trestle, three nodes|120
                sample|ejabberd|100
                workload|Chat|resident memory in MiB
                sample|Trestle, three nodes|1
                failed|Trestle, three nodes|a timeout
                sample|Prosody|40
                """).readme();

        assertTrue(readme.contains("""
                **win** on no measured subject.
                At worst, they **lose** on CPU time at saturation (1.2× against ejabberd), and memory (a run failed).
                """), readme);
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
    void theResultPageHasTheTotalOfTheLosses(@TempDir Path checkout) throws IOException {
        String page = pagesWith(checkout, PublishedWorkload.PAUSES, """
                server|Trestle
                workload|Crash|a bridge's pause in seconds
                sample|Trestle|1
                workload|Crash|messages lost
                sample|Trestle|0|of 10
                sample|Trestle|7|of 12
                sample|Trestle|1|of 11
                """).page();
        assertTrue(
                page.contains(
                        "pause in seconds | 1.00 |\n| Crash, messages lost | 8 in total<br>by sample: 0 of 10, 7 of 12, 1 of 11 |"),
                page);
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
