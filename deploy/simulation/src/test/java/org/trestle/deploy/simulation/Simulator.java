package org.trestle.deploy.simulation;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.simulation.loader.SimulationClassLoader;

/** Runs seeds of the delivery simulation, one at a time. The manual describes it in {@code contributing/simulation.md}. */
public interface Simulator {
    /**
     * The result of one seed.
     *
     * @param problems the violations, which are empty if the seed passes
     * @param faults the faults that were injected
     * @param excuses how many violations each {@link Excuse} has covered
     * @param mechanisms the names of the {@link org.trestle.deploy.simulation.loader.Mechanism}s that were reached
     * @param digest a hash of all events and their times, which is equal whenever the seed is run on the same code
     */
    record Outcome(
            long seed,
            List<String> problems,
            List<String> faults,
            Map<String, Integer> excuses,
            Set<String> mechanisms,
            int events,
            long digest) {
        /** Creates the result of a scenario that tracks no mechanisms. */
        public Outcome(
                long seed,
                List<String> problems,
                List<String> faults,
                Map<String, Integer> excuses,
                int events,
                long digest) {
            this(seed, problems, faults, excuses, Set.of(), events, digest);
        }
    }

    /**
     * Runs one seed.
     *
     * @param defect the name of the {@link org.trestle.deploy.simulation.loader.Defect} to inject, or an empty string
     * @param trace receives the trace, or is null
     */
    Outcome run(long seed, String defect, @Nullable Consumer<String> trace);

    /** Loads the server's classes with simulated clocks, threads and random sources. */
    static Simulator load() throws ReflectiveOperationException {
        return load(Scenario.Runner.class);
    }

    static Simulator load(Class<? extends Simulator> runner) throws ReflectiveOperationException {
        return (Simulator) new SimulationClassLoader(Simulator.class, Outcome.class)
                .loadClass(runner.getName())
                .getConstructor()
                .newInstance();
    }
}
