package org.trestle.deploy.bench.published;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;

/** Formats the README's figures: a table of the pauses after a fault, and the {@linkplain ReadmeComparison comparison}. */
final class ReadmeFigures {
    /** These faults do not help a reader to choose a setup, so only the result page has them, unless their run has failed. */
    private static final Pattern SECONDARY_FAULTS = Pattern.compile("Drain of .*|.* and the active bridge");

    private final Map<PublishedWorkload, Results> all;

    ReadmeFigures(Map<PublishedWorkload, Results> all) {
        this.all = all;
    }

    String text() {
        Results pauses = all.get(PublishedWorkload.PAUSES);
        return (pauses == null ? "" : pauses(pauses)) + new ReadmeComparison(all).text();
    }

    private String pauses(Results results) {
        Results direct = all.get(PublishedWorkload.DIRECT);
        Results clients = all.get(PublishedWorkload.CLIENTS);
        String runs = results.rounds()
                + (direct == null || direct.rounds() == results.rounds()
                        ? " runs"
                        : " runs, or " + direct.rounds() + " for a direct bridge");
        return "| Fault | Bridge's pause | User's pause | Messages lost | Repeated |\n|---|---:|---:|---:|---:|\n"
                + faultRows(results)
                + (direct == null ? "" : faultRows(direct))
                + (clients == null ? "" : new ReadmeClientPauses(clients).rows())
                + "\nPauses are medians, and messages are totals, of " + runs
                + ". The result page has [drains and further faults](docs/bench/results.md#pauses).\n\n";
    }

    private static String faultRows(Results results) {
        String own = PublishedPages.trestle(results);
        StringBuilder table = new StringBuilder();
        for (Results.Row fault : rows(results, ResultUnits.BRIDGE_PAUSE).toList()) {
            if (SECONDARY_FAULTS.matcher(fault.title()).matches()
                    && fault.failures().isEmpty()) {
                continue;
            }
            table.append("| ").append(fault.title());
            for (String unit :
                    List.of(ResultUnits.BRIDGE_PAUSE, ResultUnits.USER_PAUSE, ResultUnits.LOST, ResultUnits.REPEATED)) {
                table.append(" | ")
                        .append(rows(results, unit)
                                .filter(row -> row.title().equals(fault.title())
                                        && fault.failures().isEmpty())
                                .findFirst()
                                .map(row -> pauseCell(row, own))
                                .orElse("failed"));
            }
            table.append(" |\n");
        }
        return table.toString();
    }

    private static String pauseCell(Results.Row row, String own) {
        Workload.Sample median = row.median(own);
        if (median == null) {
            return "failed";
        }
        return ResultUnits.isTotal(row.unit())
                ? Long.toString(Math.round(row.statistics(own).getSum()))
                : String.format(Locale.ROOT, "%.1f s", median.value());
    }

    private static Stream<Results.Row> rows(Results results, String... units) {
        return results.rows().stream().filter(row -> List.of(units).contains(row.unit()));
    }
}
