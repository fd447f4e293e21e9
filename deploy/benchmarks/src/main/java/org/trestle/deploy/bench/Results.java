package org.trestle.deploy.bench;

import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The measurements by workload and server, in insertion order. */
public final class Results {

    /**
     * The results of one workload.
     *
     * @param samples the results of each server's runs
     * @param failures the last failure reason of each server that failed
     */
    public record Row(
            String title,
            String unit,
            List<PerformanceTarget> targets,
            Map<String, List<Workload.Sample>> samples,
            Map<String, String> failures) {

        /**
         * Returns the server's run with the median value, or null if it has no runs. With an even number of runs, the
         * result is the higher, and therefore worse, of the two middle ones.
         */
        public Workload.@Nullable Sample median(String server) {
            List<Workload.Sample> runs = new ArrayList<>(samples.getOrDefault(server, List.of()));
            runs.sort((a, b) -> Double.compare(a.value(), b.value()));
            return runs.isEmpty() ? null : runs.get(runs.size() / 2);
        }

        /** Returns the range, number and sum of the server's results. */
        public DoubleSummaryStatistics statistics(String server) {
            return samples.getOrDefault(server, List.of()).stream()
                    .mapToDouble(Workload.Sample::value)
                    .summaryStatistics();
        }

        /** Returns the median and the range of the server's samples, or their total for a rare event. A failure is always shown. */
        public String summary(String server) {
            Workload.Sample median = median(server);
            String reason = failures.get(server);
            if (median == null) {
                return reason == null ? "" : "not measured: " + reason;
            }
            DoubleSummaryStatistics all = statistics(server);
            String figure = ResultUnits.isTotal(unit)
                    ? Long.toString(Math.round(all.getSum()))
                    : format(median.value())
                            + (all.getCount() < 2
                                    ? ""
                                    : " (" + format(all.getMin()) + " to " + format(all.getMax()) + ")");
            return reason == null ? figure : figure + "; a sample failed: " + reason;
        }

        private String format(double value) {
            return ResultUnits.isCount(unit) ? Long.toString(Math.round(value)) : number(value);
        }

        private Row(String title, String unit, List<PerformanceTarget> targets) {
            this(title, unit, targets, new LinkedHashMap<>(), new LinkedHashMap<>());
        }

        void add(String server, Workload.Sample sample) {
            samples.computeIfAbsent(server, name -> new ArrayList<>()).add(sample);
        }

        private String verdicts() {
            return String.join(
                    "<br>",
                    targets.stream()
                            .map(target -> target.verdict(this))
                            .filter(description -> !description.isEmpty())
                            .toList());
        }
    }

    /** The name under which {@link #note} records the number of benchmark rounds. */
    public static final String ROUNDS = "rounds";

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{([a-z-]+)}");

    private final Map<String, Row> rows = new LinkedHashMap<>();
    private final Map<String, String> servers = new LinkedHashMap<>();
    private final Map<String, String> facts = new LinkedHashMap<>();

    /** Records a fact about the measurement method, such as "seconds" with the value "4". */
    public void note(String fact, Object value) {
        facts.put(fact, value.toString());
    }

    /** Returns the value that {@link #note} recorded under this name, or a question mark if there is none. */
    public String fact(String name) {
        return facts.getOrDefault(name, "?");
    }

    /** Replaces each placeholder, such as {@code {host}}, with the fact of that name. */
    public String fill(String template) {
        return PLACEHOLDER.matcher(template).replaceAll(name -> Matcher.quoteReplacement(fact(name.group(1))));
    }

    /** Returns these results without the targets, for a run under other conditions than the targets assume. */
    public Results withoutTargets() {
        Results copy = new Results();
        copy.facts.putAll(facts);
        copy.servers.putAll(servers);
        rows.forEach((key, row) ->
                copy.rows.put(key, new Row(row.title(), row.unit(), List.of(), row.samples(), row.failures())));
        return copy;
    }

    Map<String, String> facts() {
        return facts;
    }

    /** Returns how many times each server was measured. */
    public int rounds() {
        return Integer.parseInt(facts.getOrDefault(ROUNDS, "1"));
    }

    /** Returns how many samples the cells have, such as "3" or "1 to 3". A workload can take several samples in one round. */
    public String sampleCounts() {
        IntSummaryStatistics counts = rows.values().stream()
                .flatMap(row -> row.samples().values().stream())
                .mapToInt(List::size)
                .summaryStatistics();
        if (counts.getCount() == 0) {
            return "0";
        }
        return counts.getMin() + (counts.getMin() == counts.getMax() ? "" : " to " + counts.getMax());
    }

    /**
     * Describes how a result is derived from this number of rounds, such as "Median of 3 rounds".
     *
     * @param range whether the minimum and maximum are shown too
     */
    public static String describeRounds(int rounds, boolean range) {
        String description = switch (rounds) {
            case 1 -> "One round";
            case 2 -> "The worse of 2 rounds";
            default -> "Median of " + rounds + " rounds" + (rounds % 2 == 0 ? ", using the worse middle value" : "");
        };
        return description + (range && rounds > 1 ? " (range in parentheses)" : "");
    }

    void add(BenchmarkServer server, Workload<?> workload, Workload.Sample sample) {
        addServer(server.name(), server.version());
        row(workload.title(), workload.unit(), workload.targets()).add(server.name(), sample);
        add(server, workload, sample.secondary());
    }

    void add(BenchmarkServer server, Workload<?> workload, List<Workload.SecondaryResult> secondary) {
        for (Workload.SecondaryResult side : secondary) {
            row(workload.title(), side.unit(), side.targets())
                    .add(server.name(), new Workload.Sample(side.value(), side.note()));
        }
    }

    /** Adds a result that was computed from the measurements of several servers. */
    public void add(String column, String title, String unit, Workload.Sample sample) {
        addServer(column, "");
        row(title, unit, List.of()).add(column, sample);
    }

    public void fail(String column, String title, String unit, String reason) {
        row(title, unit, List.of()).failures().put(column, reason);
    }

    void failed(BenchmarkServer server, Workload<?> workload, String reason) {
        addServer(server.name(), server.version());
        row(workload.title(), workload.unit(), workload.targets()).failures().put(server.name(), reason);
    }

    public void addServer(String server, String version) {
        servers.putIfAbsent(server, version);
    }

    Row row(String title, String unit, List<PerformanceTarget> targets) {
        return rows.computeIfAbsent(title + ", " + unit, key -> new Row(title, unit, targets));
    }

    public List<Row> rows() {
        return List.copyOf(rows.values());
    }

    /** Returns the first row with this unit whose title begins with {@code title}, unless the server has failed its workload. */
    public Optional<Row> completeRow(String server, String title, String unit) {
        return rows().stream()
                .filter(row -> row.title().startsWith(title) && row.unit().equals(unit))
                .findFirst()
                .filter(row -> row.median(server) != null)
                .filter(row -> rows().stream()
                        .noneMatch(other -> other.title().equals(row.title())
                                && other.failures().containsKey(server)));
    }

    /** Returns the server's median in a {@linkplain #completeRow complete row}. */
    public Optional<Double> completeMedian(String server, String title, String unit) {
        return completeRow(server, title, unit).map(row -> row.median(server)).map(Workload.Sample::value);
    }

    /** Returns the names of the servers. */
    public List<String> servers() {
        return List.copyOf(servers.keySet());
    }

    /** Returns a server's name, followed by its version unless the name already ends with it. */
    public String heading(String server) {
        String version = servers.getOrDefault(server, "");
        return server.endsWith(" " + version) ? server : (server + " " + version).strip();
    }

    public String version(String server) {
        return servers.getOrDefault(server, "");
    }

    Map<String, String> versions() {
        return servers;
    }

    /** Returns a Markdown table. If there are targets, they are in the last column. */
    public String table() {
        boolean targets = rows().stream().anyMatch(row -> !row.targets().isEmpty());
        StringBuilder text = new StringBuilder("| |");
        servers().forEach(server -> text.append(' ').append(heading(server)).append(" |"));
        text.append(targets ? " Target (maximum) |" : "");
        text.append("\n|---|").append("---|".repeat(servers.size() + (targets ? 1 : 0)));
        text.append('\n');
        for (Row row : rows()) {
            text.append("| ").append(row.title()).append(", ").append(row.unit());
            text.append(" |");
            servers()
                    .forEach(
                            server -> text.append(' ').append(cell(row, server)).append(" |"));
            if (targets) {
                text.append(' ').append(row.verdicts()).append(" |");
            }
            text.append('\n');
        }
        return text.toString();
    }

    private static String cell(Row row, String server) {
        Workload.Sample median = row.median(server);
        if (median != null && ResultUnits.isTotal(row.unit())) {
            List<String> runs = row.samples().getOrDefault(server, List.of()).stream()
                    .map(sample -> (Math.round(sample.value()) + " " + sample.note()).strip())
                    .toList();
            return row.summary(server) + " in total<br>by sample: " + String.join(", ", runs);
        }
        return row.summary(server) + (median == null || median.note().isEmpty() ? "" : "<br>" + median.note());
    }

    /**
     * Formats a value with two decimal places if it is below 10, with one if it is below 100, and otherwise with none.
     */
    public static String number(double value) {
        String format = value >= 100 ? "%.0f" : value >= 10 ? "%.1f" : "%.2f";
        return String.format(Locale.ROOT, format, value);
    }
}
