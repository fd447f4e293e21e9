package org.trestle.deploy.bench.published;

import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload;

/** Formats the README's tables: the pauses after a fault, and the comparisons with other servers. */
final class ReadmeFigures {
    private static final Pattern FIXED_RATE = Pattern.compile("^(\\d+) messages/s");

    /** The messages are sent at random times, so a server that keeps up can still be slightly below the rate. */
    private static final double MIN_SHARE_OF_RATE = 0.9;

    /** Marks the figure of a server that did not reach the row's rate. */
    private static final String BELOW_RATE = " †";

    private final Map<PublishedWorkload, Results> sections;

    ReadmeFigures(Map<PublishedWorkload, Results> all) {
        sections = new LinkedHashMap<>(all);
        sections.keySet().removeIf(workload -> workload != PublishedWorkload.PAUSES && workload.headlines.isEmpty());
    }

    String text() {
        Results pauses = sections.get(PublishedWorkload.PAUSES);
        StringBuilder text = new StringBuilder(pauses == null ? "" : pauses(pauses));
        List<String> columns = sections.values().stream()
                .flatMap(results -> peers(results).stream())
                .map(ReadmeFigures::column)
                .distinct()
                .toList();
        text.append("| Measurement | Trestle cluster |");
        columns.forEach(column -> text.append(' ').append(column).append(" |"));
        text.append("\n|---|").append("---:|".repeat(1 + columns.size())).append('\n');
        Set<String> versions = new LinkedHashSet<>();
        sections.forEach((workload, results) -> {
            for (PublishedWorkload.Headline headline : workload.headlines) {
                rows(results, headline.unit())
                        .findFirst()
                        .ifPresent(row -> text.append(comparison(headline, row, results, columns)));
            }
            peers(results)
                    .forEach(peer -> versions.add(
                            results.heading(peer).replace(", three nodes", "").replaceAll("(-| \\().*", "")));
        });
        String note = text.indexOf(BELOW_RATE) < 0 ? "" : "-" + BELOW_RATE + " The server did not reach this rate.\n";
        return text + "\n" + note + PublishedPages.origins(sections) + "- The others: " + String.join(", ", versions)
                + ".\n";
    }

    private static String column(String server) {
        return server.replaceAll(" [0-9.]+$", "").replace(", three nodes", " cluster");
    }

    private static String pauses(Results results) {
        String own = PublishedPages.trestle(results);
        StringBuilder table = new StringBuilder(
                "| Fault | Pause for a bridge behind a connector | Pause for a user who resumes | Messages lost | Repeated |\n|---|---|---|---|---|\n");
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
        return table + "\n";
    }

    /** Losses are summed over the samples, because a median would hide them. */
    private static String pauseCell(Results.Row row, String own) {
        DoubleSummaryStatistics samples = row.statistics(own);
        if (row.unit().equals(ResultUnits.LOST) || row.unit().equals(ResultUnits.REPEATED)) {
            return Long.toString(Math.round(samples.getSum()));
        }
        return String.format(Locale.ROOT, "%.1f s", value(row, own))
                + (samples.getCount() < 2
                        ? ""
                        : String.format(Locale.ROOT, " (%.1f to %.1f)", samples.getMin(), samples.getMax()));
    }

    private static String comparison(
            PublishedWorkload.Headline headline, Results.Row row, Results results, List<String> columns) {
        StringBuilder text = new StringBuilder("| " + headline.label().replace("{title}", row.title()) + " | ")
                .append(cell(headline, row, PublishedPages.trestle(results), results));
        for (String column : columns) {
            text.append(" | ")
                    .append(peers(results).stream()
                            .filter(peer -> column(peer).equals(column))
                            .filter(peer -> row.median(peer) != null || hasFailed(results, peer))
                            .findFirst()
                            .map(peer -> cell(headline, row, peer, results))
                            .orElse("–"));
        }
        return text + " |\n";
    }

    private static String cell(PublishedWorkload.Headline headline, Results.Row row, String server, Results results) {
        Workload.Sample sample = row.median(server);
        if (sample == null) {
            return "not measured";
        }
        String text = Results.number(sample.value()) + " " + headline.symbol();
        if (isBelowRate(row, server, results)) {
            return text + BELOW_RATE;
        }
        return isClearlyBest(row, server, results) ? "**" + text + "**" : text;
    }

    /** Returns whether the server's range lies below those of all others. A single sample has no range. */
    private static boolean isClearlyBest(Results.Row row, String server, Results results) {
        DoubleSummaryStatistics own = row.statistics(server);
        List<DoubleSummaryStatistics> others = row.samples().keySet().stream()
                .filter(other -> !other.equals(server) && !other.equals(results.fact(PublishedBench.BASELINE)))
                .map(row::statistics)
                .toList();
        return own.getCount() > 1
                && !others.isEmpty()
                && others.stream().allMatch(other -> other.getCount() > 1 && own.getMax() < other.getMin());
    }

    /** Returns whether the row has a fixed rate that the server did not reach. */
    private static boolean isBelowRate(Results.Row row, String server, Results results) {
        Matcher offered = FIXED_RATE.matcher(row.unit());
        return offered.find()
                && rows(results, ResultUnits.LIGHT_CPU)
                        .findFirst()
                        .map(cpu -> cpu.median(server))
                        .filter(sample -> rateOf(sample) < MIN_SHARE_OF_RATE * Integer.parseInt(offered.group(1)))
                        .isPresent();
    }

    private static int rateOf(Workload.Sample sample) {
        return Integer.parseInt(sample.note().split(" ", -1)[0].replace(",", ""));
    }

    private static Stream<Results.Row> rows(Results results, String unit) {
        return results.rows().stream().filter(row -> row.unit().equals(unit));
    }

    private static List<String> peers(Results results) {
        List<String> peers = new ArrayList<>(results.servers());
        peers.removeAll(List.of(PublishedPages.trestle(results), results.fact(PublishedBench.BASELINE)));
        return peers;
    }

    private static boolean hasFailed(Results results, String server) {
        return results.rows().stream().anyMatch(row -> row.failures().containsKey(server));
    }

    private static double value(Results.Row row, String server) {
        Workload.Sample sample = row.median(server);
        return sample == null ? Double.MAX_VALUE : sample.value();
    }
}
