package org.trestle.deploy.bench.published;

import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;

/** Formats the README's figures: a table of the pauses after a fault, and two sentences that compare Trestle with other servers. */
final class ReadmeFigures {
    /** The name of a peer stands for all of its columns, such as one node and a cluster. */
    private static final List<String> PEERS = List.of("ejabberd", "Prosody");

    /** A subject of the comparison. It covers the rows with these units in all workloads. */
    private record Subject(String label, String... units) {}

    private static final List<Subject> SUBJECTS = List.of(
            new Subject("CPU time at saturation", ResultUnits.SATURATED, ResultUnits.BRIDGE_REQUEST),
            new Subject("memory", ResultUnits.MEMORY),
            new Subject("mass reconnection", ResultUnits.STORM, ResultUnits.WARM_STORM),
            new Subject("CPU time and delay at light load", ResultUnits.LIGHT_CPU, ResultUnits.LIGHT_DELAY));

    private final Map<PublishedWorkload, Results> all;

    ReadmeFigures(Map<PublishedWorkload, Results> all) {
        this.all = all;
    }

    String text() {
        Results pauses = all.get(PublishedWorkload.PAUSES);
        return (pauses == null ? "" : pauses(pauses)) + comparison();
    }

    private static String pauses(Results results) {
        String own = PublishedPages.trestle(results);
        StringBuilder table = new StringBuilder(
                "| Fault | Bridge's pause | User's pause | Messages lost | Repeated |\n|---|---:|---:|---:|---:|\n");
        for (Results.Row fault : rows(results, ResultUnits.BRIDGE_PAUSE).toList()) {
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
        return table + results.fill("\nPauses are medians, and messages are totals, of {rounds} runs.\n\n");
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

    /** A subject is a win only if Trestle is ahead in each of its rows. Otherwise, the worst row against each peer is stated. */
    private String comparison() {
        List<String> wins = new ArrayList<>();
        List<String> losses = new ArrayList<>();
        for (Subject subject : SUBJECTS) {
            List<String> ahead = new ArrayList<>();
            List<String> behind = new ArrayList<>();
            if (hasFailed(subject)) {
                behind.add("a run failed");
            }
            for (String peer : PEERS) {
                DoubleSummaryStatistics ratios = ratios(subject, peer);
                if (ratios.getCount() == 0) {
                    continue;
                }
                if (ratios.getMax() < 1) {
                    ahead.add(range(1 / ratios.getMax(), 1 / ratios.getMin()) + "× against " + peer);
                } else {
                    behind.add(factor(ratios.getMax()) + "× against " + peer);
                }
            }
            if (!behind.isEmpty()) {
                losses.add(subject.label() + " (" + String.join(", ", behind) + ")");
            } else if (!ahead.isEmpty()) {
                wins.add(subject.label() + " (" + String.join(", ", ahead) + ")");
            }
        }
        return "Three Trestle nodes together **win** on " + enumerate(wins) + ".\nAt worst, they **lose** on "
                + enumerate(losses) + ".\n";
    }

    /** Returns Trestle's medians divided by those of a peer. Lower values are better. */
    private DoubleSummaryStatistics ratios(Subject subject, String peer) {
        DoubleSummaryStatistics ratios = new DoubleSummaryStatistics();
        for (Results results : all.values()) {
            for (Results.Row row : rows(results, subject.units()).toList()) {
                Workload.Sample own = row.median(PublishedPages.trestle(results));
                for (String server : results.servers()) {
                    Workload.Sample other = row.median(server);
                    if (server.startsWith(peer) && own != null && other != null) {
                        ratios.accept(own.value() / other.value());
                    }
                }
            }
        }
        return ratios;
    }

    private boolean hasFailed(Subject subject) {
        return all.values().stream()
                .anyMatch(results -> rows(results, subject.units())
                        .anyMatch(row -> row.failures().containsKey(PublishedPages.trestle(results))));
    }

    private static String range(double least, double most) {
        return factor(least).equals(factor(most)) ? factor(least) : factor(least) + "–" + factor(most);
    }

    private static String factor(double value) {
        return String.format(Locale.ROOT, value < 10 ? "%.1f" : "%.0f", value);
    }

    private static String enumerate(List<String> items) {
        int last = items.size() - 1;
        if (last < 1) {
            return items.isEmpty() ? "no measured subject" : items.get(0);
        }
        return String.join(", ", items.subList(0, last)) + ", and " + items.get(last);
    }

    private static Stream<Results.Row> rows(Results results, String... units) {
        return results.rows().stream().filter(row -> List.of(units).contains(row.unit()));
    }
}
