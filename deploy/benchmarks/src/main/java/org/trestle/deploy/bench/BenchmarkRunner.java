package org.trestle.deploy.bench;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Runs every workload on every server, one server after another in each round, and writes the results. */
public final class BenchmarkRunner {
    private static final int START_SECONDS = 5;
    private static final int REASON_LIMIT = 160;

    private final PrintStream out;
    private final long began = System.nanoTime();
    private int expected;
    private int passed;

    /** @param out receives each result as soon as it is measured */
    public BenchmarkRunner(PrintStream out) {
        this.out = out;
    }

    /** Runs the benchmark. If a server fails a workload, the reason is recorded and the round has no result for it. */
    public <C extends BenchmarkServer> Results run(
            List<C> servers, List<? extends Workload<? super C>> workloads, int rounds) throws IOException {
        Results results = new Results();
        results.note(Results.ROUNDS, rounds);
        for (C server : servers) {
            for (int round = 1; round <= rounds; round++) {
                expected += duration(server, workloads, round);
            }
        }
        out.printf("%s, about %s in all%n", rounds == 1 ? "one round" : rounds + " rounds", minutes(expected));
        for (int round = 1; round <= rounds; round++) {
            for (C server : servers) {
                if (duration(server, workloads, round) == 0) {
                    continue;
                }
                out.printf(Locale.ROOT, "round %d of %d: %s (%s)%n", round, rounds, server.name(), progress());
                round(server, workloads, round, results);
                passed += duration(server, workloads, round);
            }
        }
        out.printf("all measured after %s%n", minutes(elapsed()));
        return results;
    }

    /**
     * Measures one workload after another. All servers run at the same time and take turns with their samples, so that a
     * change of the host's speed affects all of them. A workload that is no {@link RepeatedWorkload} is run in full for each
     * sample.
     */
    public <C extends BenchmarkServer> Results interleave(
            List<C> servers, List<? extends Workload<C>> workloads, int samples) throws IOException {
        Results results = new Results();
        results.note(Results.ROUNDS, samples);
        Set<C> running = new HashSet<>();
        try {
            for (Workload<C> workload : workloads) {
                Map<C, RepeatedWorkload.Series> all = new LinkedHashMap<>();
                try {
                    for (C server : servers) {
                        if (workload.appliesTo(server)) {
                            out.printf("%s: %s (%s elapsed)%n", workload.title(), server.name(), minutes(elapsed()));
                            attempt(server, workload, results, () -> all.put(server, begin(server, workload, running)));
                        }
                    }
                    takeTurns(all, workload, samples, results);
                } finally {
                    for (RepeatedWorkload.Series series : all.values()) {
                        series.close();
                    }
                }
            }
        } finally {
            for (C server : servers) {
                server.stop();
            }
        }
        out.printf("all measured after %s%n", minutes(elapsed()));
        return results;
    }

    private static <C extends BenchmarkServer> RepeatedWorkload.Series begin(
            C server, Workload<C> workload, Set<C> running) throws IOException {
        if (workload instanceof RepeatedWorkload<C> repeated) {
            prepare(server, workload, running);
            return repeated.begin(server);
        }
        return () -> {
            prepare(server, workload, running);
            return workload.run(server);
        };
    }

    private static <C extends BenchmarkServer> void prepare(C server, Workload<C> workload, Set<C> running)
            throws IOException {
        if (running.add(server) || workload.needsFreshServer(server)) {
            server.stop();
            server.start();
        }
    }

    private <C extends BenchmarkServer> void takeTurns(
            Map<C, RepeatedWorkload.Series> all, Workload<C> workload, int samples, Results results) {
        Map<C, RepeatedWorkload.Series> working = new LinkedHashMap<>(all);
        for (int sample = 1; sample <= samples; sample++) {
            out.printf(Locale.ROOT, "sample %d of %d (%s elapsed)%n", sample, samples, minutes(elapsed()));
            working.entrySet()
                    .removeIf(each -> !attempt(
                            each.getKey(),
                            workload,
                            results,
                            () -> report(
                                    each.getKey(), workload, each.getValue().next(), results)));
        }
        working.forEach((server, series) -> attempt(server, workload, results, () -> {
            List<Workload.SecondaryResult> last = series.finish();
            results.add(server, workload, last);
            print(last);
        }));
    }

    private interface Step {
        void run() throws IOException;
    }

    private <C extends BenchmarkServer> boolean attempt(
            C server, Workload<? super C> workload, Results results, Step step) {
        try {
            step.run();
            return true;
        } catch (IOException failed) {
            failed(server, workload, results, failed);
            return false;
        }
    }

    private <C extends BenchmarkServer> void round(
            C server, List<? extends Workload<? super C>> workloads, int round, Results results) throws IOException {
        boolean running = false;
        try {
            for (Workload<? super C> workload : workloads) {
                if (!takesPart(server, workload, round)) {
                    continue;
                }
                if (workload.needsFreshServer() || !running) {
                    running = started(server, workload, results);
                }
                if (running) {
                    measure(server, workload, results);
                }
            }
        } finally {
            server.stop();
        }
    }

    private <C extends BenchmarkServer> boolean started(C server, Workload<? super C> workload, Results results)
            throws IOException {
        if (workload.needsFreshServer()) {
            server.stop();
        }
        try {
            server.start();
            return true;
        } catch (IOException failed) {
            failed(server, workload, results, failed);
            server.stop();
            return false;
        }
    }

    private <C extends BenchmarkServer> void measure(C server, Workload<? super C> workload, Results results) {
        attempt(server, workload, results, () -> report(server, workload, workload.run(server), results));
    }

    private void report(BenchmarkServer server, Workload<?> workload, Workload.Sample sample, Results results) {
        results.add(server, workload, sample);
        out.printf(
                "  %-44s %8s %s  %s%n",
                workload.title() + ": " + server.name(),
                Results.number(sample.value()),
                workload.unit(),
                sample.note());
        print(sample.secondary());
    }

    private void print(List<Workload.SecondaryResult> secondary) {
        for (Workload.SecondaryResult result : secondary) {
            out.printf("  %-44s %8s %s  %s%n", "", Results.number(result.value()), result.unit(), result.note());
        }
    }

    private <C extends BenchmarkServer> void failed(
            C server, Workload<? super C> workload, Results results, IOException failed) {
        results.failed(server, workload, reason(failed));
        out.printf("  %-44s failed: %s%n", workload.title(), failed.getMessage());
    }

    private static <C extends BenchmarkServer> boolean takesPart(C server, Workload<? super C> workload, int round) {
        return workload.appliesTo(server) && (!workload.needsFreshServer() || round == 1);
    }

    private static <C extends BenchmarkServer> int duration(
            C server, List<? extends Workload<? super C>> workloads, int round) {
        int seconds = 0;
        for (Workload<? super C> workload : workloads) {
            if (takesPart(server, workload, round)) {
                seconds += workload.seconds() + (workload.needsFreshServer() || seconds == 0 ? START_SECONDS : 0);
            }
        }
        return seconds;
    }

    private String progress() {
        return minutes(elapsed()) + " elapsed, about " + minutes(expected - passed) + " left";
    }

    private long elapsed() {
        return Duration.ofNanos(System.nanoTime() - began).toSeconds();
    }

    private static String minutes(long seconds) {
        return String.format(Locale.ROOT, "%d:%02d min", seconds / 60, seconds % 60);
    }

    /** Returns the failure reason as one short line that is safe in a Markdown table. */
    private static String reason(IOException failed) {
        String message = String.valueOf(failed.getMessage()).replaceAll("[\\s|]+", " ");
        String plain = message.replace("&", "&amp;").replace("<", "&lt;");
        return plain.length() > REASON_LIMIT ? plain.substring(0, REASON_LIMIT) + " …" : plain;
    }

    /**
     * Writes {@code NAME.md}, and {@code NAME.tsv}, from which it can be regenerated.
     *
     * @param preface a description of the method, in Markdown
     */
    public static void write(Path directory, String name, String title, String preface, Results results)
            throws IOException {
        writeResults(directory, name, results);

        Files.writeString(directory.resolve(name + ".md"), "# " + title + "\n\n" + preface + "\n\n" + results.table());
    }

    /** Writes only the raw results, {@code NAME.tsv}. */
    public static void writeResults(Path directory, String name, Results results) throws IOException {
        Files.createDirectories(directory);
        ResultsFile.write(directory.resolve(name + ".tsv"), results);
    }

    /** Reads the results that {@link #write} has stored. */
    public static Results read(Path directory, String name) throws IOException {
        return ResultsFile.read(directory.resolve(name + ".tsv"));
    }
}
