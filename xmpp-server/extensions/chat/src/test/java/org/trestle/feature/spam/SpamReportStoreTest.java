package org.trestle.feature.spam;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.sim.LocalTables;

final class SpamReportStoreTest {
    private final Tables tables = new LocalTables();

    private void report(String reporter, int number) {
        SpamReportRows.add(tables, reporter + "@example.com", number + "@spam.test", "", "");
    }

    private List<String> reportedBy(String reporter) {
        return new SpamReportStore(tables)
                .all().stream()
                        .filter(report -> report.reporter().startsWith(reporter + "@"))
                        .map(SpamReport::reported)
                        .toList();
    }

    @Test
    void aReporterKeepsItsNewestReportsAndOnePerAddress() {
        IntStream.range(0, 25).forEach(number -> report("alice", number));
        report("alice", 10);
        List<String> kept = reportedBy("alice");
        assertEquals(SpamReportStore.MAX_PER_REPORTER, kept.size());
        assertEquals("10@spam.test", kept.get(0));
        assertEquals("5@spam.test", kept.get(kept.size() - 1));
    }

    @Test
    void aFloodDisplacesOnlyTheReportsOfThoseWhoHaveTheMost() {
        report("alice", 0);
        for (int flooder = 0; flooder < 55; flooder++) {
            for (int number = 0; number < SpamReportStore.MAX_PER_REPORTER; number++) {
                report("flooder" + flooder, number);
            }
        }
        report("bob", 0);
        assertEquals(SpamReportStore.MAX_TOTAL, tables.size(SpamReportStore.TABLE));
        assertEquals(List.of("0@spam.test"), reportedBy("alice"));
        assertEquals(List.of("0@spam.test"), reportedBy("bob"));
    }

    @Test
    void longTextsAreAbbreviatedBetweenCharacters() {
        SpamReportRows.add(tables, "alice@example.com", "spam.test", "😀".repeat(100_000), "");
        assertEquals(
                "😀".repeat(SpamReport.MAX_TEXT_CODE_POINTS - 1) + "…",
                new SpamReportStore(tables).all().get(0).comment());
    }
}
