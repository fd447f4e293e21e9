package org.trestle.deploy.simulation;

import ch.qos.logback.classic.Level;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.deploy.simulation.loader.Defect;

/** Runs many seeds of the simulation, or prints the trace of one. */
public final class Campaign {
    private static final int PROGRESS_SEEDS = Integer.getInteger("trestle.progress", 1_000);

    /** The directory that receives the trace of each seed that fails, or an empty string. */
    private static final String TRACES = System.getProperty("trestle.traces", "");

    /** Matches the names of the themes whose seeds run. The other seeds are skipped. */
    private static final String THEMES = System.getProperty("trestle.themes", ".*");

    private static final Class<? extends Simulator> RUNNER = Boolean.getBoolean("trestle.calls")
            ? AgreementScenario.Runner.class
            : Boolean.getBoolean("trestle.instances")
                    ? InstanceScenario.Runner.class
                    : Boolean.getBoolean("trestle.standbys")
                            ? StandbyScenario.Runner.class
                            : Boolean.getBoolean("trestle.pools") ? PoolScenario.Runner.class : Scenario.Runner.class;

    /** A campaign with this many seeds of all themes must reach every mechanism. */
    static final int MIN_SEEDS_FOR_MECHANISMS = 500;

    private Campaign() {}

    public static void main(String[] arguments) throws ReflectiveOperationException, IOException {
        boolean isTrace = arguments.length > 0 && arguments[0].equals("trace");
        if (arguments.length < 2 || arguments.length > 3) {
            System.err.println(
                    "usage: deploy/simulate FIRST-SEED COUNT [DEFECT,...] | deploy/simulate trace SEED [DEFECT]");
            System.exit(2);
        }
        String defect = arguments.length == 3 ? arguments[2] : "";
        List<Defect> defects = defect.isEmpty()
                ? List.of()
                : Arrays.stream(defect.split(",", -1)).map(Defect::valueOf).toList();
        ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.WARN);
        Simulator simulator = Simulator.load(RUNNER);
        if (isTrace) {
            for (String seed : arguments[1].split(",", -1)) {
                System.out.println(simulator.run(Long.parseLong(seed), defect, System.out::println));
            }
            return;
        }
        long first = Long.parseLong(arguments[0]);
        long count = Long.parseLong(arguments[1]);
        if (!defects.isEmpty()) {
            defects.forEach(each -> System.out.println(each + ": " + find(simulator, each, first, count)));
            return;
        }
        CampaignTotals totals = run(simulator, first, count);
        boolean lacksMechanisms = false;
        if (RUNNER == Scenario.Runner.class) {
            totals.printMechanisms();
            lacksMechanisms = count >= MIN_SEEDS_FOR_MECHANISMS
                    && THEMES.equals(".*")
                    && !totals.unreached().isEmpty();
        }
        if (lacksMechanisms) {
            System.out.println("the campaign FAILS: no seed has reached " + totals.unreached()
                    + "; extend the workload, or update Mechanism if the code has moved");
        }
        System.exit(totals.hasFailures() || lacksMechanisms ? 1 : 0);
    }

    static CampaignTotals run(Simulator simulator, long first, long count) throws IOException {
        CampaignTotals totals = new CampaignTotals();
        long seed = first - 1;
        for (long done = 1; done <= count; done++) {
            seed = nextSeed(seed);
            Simulator.Outcome outcome = simulator.run(seed, "", null);
            totals.add(outcome);
            if (!outcome.problems().isEmpty()) {
                System.out.println("seed " + seed + " " + outcome.faults() + " FAILS: "
                        + outcome.problems().get(0));
                saveTrace(simulator, seed);
            }
            if (done % PROGRESS_SEEDS == 0 || done == count) {
                totals.print(first, seed);
            }
        }
        return totals;
    }

    /** Describes the first seed that fails only with the defect. */
    private static String find(Simulator simulator, Defect defect, long first, long count) {
        long seed = first - 1;
        for (long done = 1; done <= count; done++) {
            seed = nextSeed(seed);
            List<String> problems = simulator.run(seed, defect.name(), null).problems();
            if (!problems.isEmpty() && simulator.run(seed, "", null).problems().isEmpty()) {
                return "found by seed " + seed + " (" + Theme.of(seed) + "): " + problems.get(0);
            }
        }
        return "not found by " + count + " seeds";
    }

    private static long nextSeed(long previous) {
        return LongStream.rangeClosed(previous + 1, previous + Theme.LONG_PERIOD)
                .filter(seed -> Theme.of(seed).name().matches(THEMES))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "trestle.themes matches none of " + Arrays.toString(Theme.values())));
    }

    private static void saveTrace(Simulator simulator, long seed) throws IOException {
        if (!TRACES.isEmpty()) {
            List<String> lines = new ArrayList<>();
            simulator.run(seed, "", lines::add);
            Files.write(Files.createDirectories(Path.of(TRACES)).resolve(seed + ".txt"), lines);
        }
    }
}
