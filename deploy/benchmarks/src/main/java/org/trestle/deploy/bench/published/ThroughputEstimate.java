package org.trestle.deploy.bench.published;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;

/** Calculates the throughput of larger machines from the measured costs, for the page about sizing. */
final class ThroughputEstimate {
    private static final int NODES = 3;
    private static final List<Integer> CORES_PER_NODE = List.of(2, 4, 8);
    static final Pattern THREAD = Pattern.compile("saturated, busiest (.+), CPU µs/message");
    private static final double MICROS_PER_SECOND = 1e6;

    /** @param rate messages per second */
    private record Ceiling(String cause, double rate) {}

    private ThroughputEstimate() {}

    static String table(Map<PublishedWorkload, Results> all) {
        StringBuilder table = new StringBuilder(
                "| Nodes and their cores | Meeting stanzas | Archived chat messages |\n|---|---|---|\n");
        for (int cores : CORES_PER_NODE) {
            table.append("| Three with ").append(cores).append(" each");
            for (PublishedWorkload workload : List.of(PublishedWorkload.MEETINGS, PublishedWorkload.CHAT)) {
                table.append(" | ").append(cell(all.getOrDefault(workload, new Results()), NODES * cores));
            }
            table.append(" |\n");
        }
        return table.toString();
    }

    private static String cell(Results results, int cores) {
        Optional<Double> saturated = median(results, ResultUnits.SATURATED);
        if (saturated.isEmpty()) {
            return "not measured";
        }
        double cost = saturated.get()
                * Math.max(1, median(results, ResultUnits.GROWTH).orElse(1.0));
        Ceiling lowest = new Ceiling("cores", cores * MICROS_PER_SECOND / cost);
        for (Results.Row row : results.rows()) {
            Matcher thread = THREAD.matcher(row.unit());
            if (thread.matches()) {
                double rate = MICROS_PER_SECOND / median(results, row.unit()).orElse(0.0);
                lowest = rate < lowest.rate() ? new Ceiling(thread.group(1), rate) : lowest;
            }
        }
        return String.format(
                Locale.ROOT, "%,d, limited by the %s", Math.round(lowest.rate() / 100) * 100, lowest.cause());
    }

    private static Optional<Double> median(Results results, String unit) {
        return results.rows().stream()
                .filter(row -> row.unit().equals(unit))
                .map(row -> row.median(PublishedPages.trestle(results)))
                .filter(Objects::nonNull)
                .map(sample -> sample.value())
                .max(Comparator.naturalOrder());
    }
}
