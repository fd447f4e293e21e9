package org.trestle.feature.spam;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The open spam reports, one row for each reporter and reported address. A full table never refuses a report. It drops the
 * oldest report of the user who has the most, so that a flood of reports displaces only the flooder's own. Thread-safe.
 */
final class SpamReportStore {
    static final String TABLE = Accounts.DATA_TABLE_PREFIX + "spam-reports";
    static final int MAX_PER_REPORTER = 20;

    /** Concurrent reports can exceed this number. The next report removes the excess. */
    static final int MAX_TOTAL = 1_000;

    private static final Comparator<Row> OLDEST_FIRST = Comparator.comparingLong(Row::version);

    private final Tables tables;

    SpamReportStore(Tables tables) {
        this.tables = tables;
    }

    /** Returns all reports, the newest first. */
    List<SpamReport> all() {
        return tables.rows(TABLE).stream()
                .sorted(OLDEST_FIRST.reversed())
                .map(SpamReport::decode)
                .sorted(Comparator.comparing(SpamReport::time).reversed())
                .toList();
    }

    /** Returns the change that stores up to {@link #MAX_PER_REPORTER} reports of one user about different addresses. */
    Change add(String reporter, List<SpamReport> reports) {
        Change.Builder change = Change.of();
        List<String> keys = reports.stream().map(SpamReport::key).toList();
        reports.forEach(report -> change.put(TABLE, report.key(), report.encode()));
        boolean nearlyFull = tables.size(TABLE) + reports.size() > MAX_TOTAL;
        List<Row> kept = new ArrayList<>(nearlyFull ? tables.rows(TABLE) : tables.rows(TABLE, reporter + "/"));
        kept.removeIf(row -> keys.contains(row.key()));
        kept.sort(OLDEST_FIRST);
        Map<String, Integer> counts = new HashMap<>(Map.of(reporter, reports.size()));
        kept.forEach(row -> counts.merge(SpamReport.reporterOf(row), 1, Integer::sum));
        while (!kept.isEmpty()
                && (counts.getOrDefault(reporter, 0) > MAX_PER_REPORTER || kept.size() + reports.size() > MAX_TOTAL)) {
            // Of several equal elements, max returns the first, which is the oldest.
            Row dropped = Collections.max(
                    kept, Comparator.comparingInt(row -> counts.getOrDefault(SpamReport.reporterOf(row), 0)));
            kept.remove(dropped);
            counts.merge(SpamReport.reporterOf(dropped), -1, Integer::sum);
            change.delete(TABLE, dropped.key());
        }
        return change.build();
    }

    static Change remove(List<SpamReport> reports) {
        Change.Builder change = Change.of();
        reports.forEach(report -> change.delete(TABLE, report.key()));
        return change.build();
    }
}
