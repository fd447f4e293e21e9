package org.trestle.deploy.bench.published;

import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.trestle.deploy.bench.Results;

/** Formats a section of the result page. The notes of the samples, and the column of an earlier release, stay in the result file. */
final class PublishedTable {
    private PublishedTable() {}

    static String of(String section, Results results) {
        List<String> servers = results.servers().stream()
                .filter(server -> !server.equals(results.fact(PublishedBench.BASELINE)))
                .toList();
        List<String> units = distinct(results, Results.Row::unit);
        boolean repeatsUnits = units.size() < results.rows().size();
        return servers.size() == 1 && repeatsUnits
                ? byUnit(results, servers.get(0), units)
                : byServer(section, results, servers);
    }

    private static String byServer(String section, Results results, List<String> servers) {
        StringBuilder text = new StringBuilder(head(servers, results::heading));
        for (Results.Row row : results.rows()) {
            if (ThroughputEstimate.THREAD.matcher(row.unit()).matches()) {
                continue; // The page about sizing shows the ceiling that follows from it.
            }
            String label = row.title().equals(section) ? row.unit() : row.title() + ", " + row.unit();
            text.append(line(label, servers, row::summary));
        }
        return text.toString();
    }

    private static String byUnit(Results results, String server, List<String> units) {
        StringBuilder text = new StringBuilder(head(units, PublishedTable::capitalized));
        for (String title : distinct(results, Results.Row::title)) {
            text.append(line(
                    title,
                    units,
                    unit -> results.rows().stream()
                            .filter(row ->
                                    row.title().equals(title) && row.unit().equals(unit))
                            .map(row -> row.summary(server))
                            .collect(Collectors.joining())));
        }
        return text.toString();
    }

    private static List<String> distinct(Results results, Function<Results.Row, String> part) {
        return results.rows().stream().map(part).distinct().toList();
    }

    private static String head(List<String> columns, Function<String, String> heading) {
        return line("", columns, heading) + "|---".repeat(columns.size() + 1) + "|\n";
    }

    private static String line(String label, List<String> columns, Function<String, String> cell) {
        return columns.stream().map(cell).collect(Collectors.joining(" | ", "| " + capitalized(label) + " | ", " |\n"));
    }

    /** Leaves a term such as "p99" as it is. */
    private static String capitalized(String text) {
        return text.matches("\\p{Ll}\\D.*") ? Character.toUpperCase(text.charAt(0)) + text.substring(1) : text;
    }
}
