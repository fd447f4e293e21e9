package org.trestle.deploy.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * A benchmark that compares servers in one run and writes one page of results.
 *
 * @param name the argument of {@code deploy/bench} that selects this benchmark, and the base name of the result files
 * @param conditions a Markdown description of the run; a placeholder such as {@code {host}} is replaced with the value
 *     that {@link Results#note} recorded under that name
 * @param options the help text of the benchmark's own options
 */
public record ComparisonBenchmark(String name, String title, String conditions, String options) {
    private static final String HOST =
            "on {host}, which the servers shared with the load generator (load average {load}).";
    private static final String COMMON_OPTIONS = """
              --output DIR       directory for the page and the raw results (default deploy/target/bench)
              --redraw           regenerate the page from the raw results without measuring
            """;

    /** Runs the workloads. */
    public interface Measurement {
        Results run() throws IOException;
    }

    /** Parses the benchmark's own options and returns the measurement to run. It must not start any server. */
    public interface Planner {
        Measurement plan(Path distribution, Path scratch, BenchmarkArguments arguments);
    }

    /** Runs the benchmark as a program. The exit status is 2 for invalid options, and 1 if a measurement failed. */
    public void main(String[] arguments, Planner planner) throws IOException {
        BenchmarkArguments parsed = new BenchmarkArguments(List.of(arguments).subList(2, arguments.length));
        String usage = "usage: deploy/bench " + name + " [OPTION]...\n" + options + COMMON_OPTIONS;
        if (parsed.flag("--help")) {
            System.out.print(usage);
            return;
        }
        try {
            Results results = run(Path.of(arguments[0]), Path.of(arguments[1]), parsed, planner);
            System.out.println("\n" + results.table());
            System.exit(results.rows().stream().allMatch(row -> row.failures().isEmpty()) ? 0 : 1);
        } catch (IllegalArgumentException invalid) {
            System.err.print("bench: " + invalid.getMessage() + "\n" + usage);
            System.exit(2);
        }
    }

    /**
     * Runs the measurement, or reads the stored results if {@code --redraw} is given, and then writes the results page.
     */
    public Results run(Path distribution, Path scratch, BenchmarkArguments arguments, Planner planner)
            throws IOException {
        Path output = arguments.output();
        String given = arguments.remaining();
        Measurement measurement = planner.plan(distribution, scratch, arguments);
        boolean redraw = arguments.flag("--redraw");
        arguments.requireConsumed();
        Results results = redraw ? BenchmarkRunner.read(output, name) : measurement.run();
        if (!redraw) {
            results.note("options", given);
            results.note("host", HostDescription.describe());
            results.note("load", HostDescription.loadAverage());
        }
        write(output, results);
        return results;
    }

    /** Writes the page and the raw results. */
    public void write(Path directory, Results results) throws IOException {
        String command = ("deploy/bench " + name + " " + results.fact("options")).strip();
        String preface = results.fill("Measured with `" + command + "` " + HOST + "\n\n" + conditions);
        BenchmarkRunner.write(directory, name, title, preface, results);
    }
}
