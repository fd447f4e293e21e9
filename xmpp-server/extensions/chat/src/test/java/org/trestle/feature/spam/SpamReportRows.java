package org.trestle.feature.spam;

import java.time.Instant;
import java.util.List;
import org.trestle.cluster.api.Tables;

/** Stores spam reports for the tests of other packages. */
public final class SpamReportRows {
    private SpamReportRows() {}

    public static void add(Tables tables, String reporter, String reported, String comment, String message) {
        SpamReport report =
                new SpamReport(reporter, reported, "spam", Instant.parse("2026-11-21T15:30:00Z"), comment, message);
        tables.commit(new SpamReportStore(tables).add(reporter, List.of(report)))
                .toCompletableFuture()
                .join();
    }
}
