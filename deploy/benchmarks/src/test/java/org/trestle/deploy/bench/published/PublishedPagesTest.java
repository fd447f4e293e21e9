package org.trestle.deploy.bench.published;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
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
    }

    @Test
    void theReadmeHasAtMostEightFigures() {
        assertTrue(Stream.of(PublishedWorkload.values())
                        .mapToInt(workload -> workload.headlines.size())
                        .sum()
                <= 8);
    }

    @Test
    void everyResultNamesItsCommitAndConditions() throws IOException {
        for (PublishedWorkload workload : PublishedWorkload.values()) {
            if (!Files.exists(CHECKOUT.resolve(PublishedPages.resultFile(workload)))) {
                continue; // The page shows its targets as not measured.
            }
            Results results = BenchmarkRunner.read(CHECKOUT.resolve(PublishedPages.RESULTS), workload.id());
            assertTrue(results.fact("commit").matches("[0-9a-f]{8,}(-dirty)?"), workload.id());
            String conditions = results.fill(workload.conditions + " {host} {load}");
            assertFalse(conditions.contains("?"), conditions);
        }
    }

    @Test
    void theProfileHasASectionForEveryTarget() throws IOException {
        List<String> sections = Files.readAllLines(CHECKOUT.resolve(PublishedPages.PROFILE)).stream()
                .filter(line -> line.startsWith("## "))
                .map(line -> line.substring(3).toLowerCase(Locale.ROOT).replace(' ', '-'))
                .toList();
        for (PublishedTarget target : PublishedTarget.values()) {
            assertTrue(sections.contains(target.section), () -> target.section + " is not among " + sections);
        }
    }

    @Test
    void targetsAreComputedFromTheResults(@TempDir Path checkout) throws IOException {
        PublishedBench.copyPages(CHECKOUT, checkout);
        Files.writeString(
                checkout.resolve(PublishedPages.resultFile(PublishedWorkload.FAILOVER)), """
                server|Trestle, three nodes
                workload|Storm|seconds until all are back
                sample|Trestle, three nodes|6
                sample|Prosody|30
                sample|ejabberd|10
                sample|ejabberd, three nodes|8
                """.replace('|', '\t'));
        Files.writeString(
                checkout.resolve(PublishedPages.resultFile(PublishedWorkload.MEETINGS)), """
                server|Trestle, three nodes
                workload|Meetings|saturated, CPU µs/message
                sample|Trestle, three nodes|100
                sample|Prosody|9000
                failed|ejabberd|a timeout
                workload|Meetings|stanzas refused in the first two minutes
                sample|Trestle, three nodes|1
                workload|Meetings|300 messages/s, wake-ups per message
                sample|Trestle, three nodes|30
                sample|Trestle, three nodes|11
                sample|Trestle, three nodes|10
                """.replace('|', '\t'));

        String page = new PublishedPages(checkout).profile();

        for (String row : List.of(
                "storm, time |  | 0.7 × the ejabberd cluster | 0.75 × | **missed**: [what limits it](#reconnect-storms) |",
                "Meetings at saturation, CPU per stanza |  | 0.25 × the best single-node peer |  | not measured |",
                "| 12 wake-ups | 11 | met |",
                "| 0 refused stanzas | 1 | **missed**")) {
            assertTrue(page.contains(row), () -> row + " is not in\n" + page);
        }
    }

    @Test
    void theReadmeShowsABetterPeerAndAFailedOneButNotTheEarlierRelease(@TempDir Path checkout) throws IOException {
        PublishedBench.copyPages(CHECKOUT, checkout);
        Files.writeString(checkout.resolve(PublishedPages.RESULTS).resolve("chat.tsv"), """
                fact|baseline|Trestle 0.3.0
                server|Trestle 0.3.0
                server|Trestle, three nodes|0.4.0
                server|Prosody
                server|ejabberd
                workload|Chat|saturated, CPU µs/message
                sample|Trestle 0.3.0|100|9,000 messages/s
                sample|Trestle, three nodes|210|4,000 messages/s; server 1 core
                sample|ejabberd|150|5,000 messages/s; server 1 core
                failed|Prosody|a timeout
                """.replace('|', '\t'));

        PublishedPages pages = new PublishedPages(checkout);

        String row = "| Chat at saturation: CPU per message | 210 µs at 4,000/s in 0.4.0 "
                + "| ejabberd 150 µs at 5,000/s, Prosody not measured |\n";
        assertTrue(pages.readme().contains(row), pages.readme());
        assertTrue(pages.page().contains("Trestle 0.3.0, the CPU time per message differs by +110.0 %"), pages.page());
    }

    @Test
    void onlyADisjointRangeIsBoldAndAMissedRateIsStated(@TempDir Path checkout) throws IOException {
        String readme = readmeWith(checkout, PublishedWorkload.MEETINGS, """
                server|Trestle, three nodes
                server|Prosody
                workload|Meetings|300 messages/s, CPU µs/message
                sample|Trestle, three nodes|100|295 messages/s
                sample|Trestle, three nodes|111|295 messages/s
                sample|Prosody|112|82 messages/s
                sample|Prosody|222|82 messages/s
                workload|Meetings|300 messages/s, p99 delay in ms
                sample|Trestle, three nodes|100|median 9 ms
                sample|Trestle, three nodes|333|median 9 ms
                sample|Prosody|332|median 5 ms
                sample|Prosody|444|median 5 ms
                """);
        for (String cell : List.of(
                "| **111 µs** in",
                "Prosody 222 µs at only 82/s",
                "| 333 ms (median 9 ms)",
                "444 ms (median 5 ms) at only 82/s")) {
            assertTrue(readme.contains(cell), () -> cell + " is not in\n" + readme);
        }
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
        assertTrue(readme.contains("| Crash | 2.0 s (1.0 to 4.0) | 3.0 s | 7 |"), readme);
        assertTrue(readme.contains("| Drain | failed |"), readme);
    }

    private static String readmeWith(Path checkout, PublishedWorkload workload, String results) throws IOException {
        PublishedBench.copyPages(CHECKOUT, checkout);
        Files.writeString(checkout.resolve(PublishedPages.resultFile(workload)), results.replace('|', '\t'));
        return new PublishedPages(checkout).readme();
    }
}
