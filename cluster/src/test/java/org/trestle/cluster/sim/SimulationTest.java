package org.trestle.cluster.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs many seeded simulations of a cluster. {@code -Dtrestle.seeds=N} sets their number, and {@code -Dtrestle.seed=S}
 * the first seed.
 */
final class SimulationTest {
    private static final int SEEDS = Integer.getInteger("trestle.seeds", 40);
    private static final long FIRST = Long.getLong("trestle.seed", 1);

    @Test
    @Tag("slow")
    @Tag("selection")
    void noAcknowledgedWriteIsLostAndNoJidIsOwnedTwice() {
        run(FIRST, SEEDS);
    }

    @Test
    @Tag("slow")
    void theSameHoldsForFurtherSeeds() {
        run(FIRST + SEEDS, 160);
    }

    private static void run(long first, int seeds) {
        List<String> failures = new ArrayList<>();
        int writes = 0;
        for (long seed = first; seed < first + seeds && failures.size() < 5; seed++) {
            Simulation simulation = new Simulation(seed);
            try {
                simulation.run();
            } catch (AssertionError | RuntimeException failure) {
                failures.add("-Dtrestle.seed=" + seed + " -Dtrestle.seeds=1: " + failure + "\n  "
                        + String.join("\n  ", simulation.history()));
            }
            writes += simulation.acknowledgedWrites();
        }
        assertTrue(failures.isEmpty(), () -> String.join("\n", failures));
        assertTrue(writes > seeds * 20, "the clusters made progress: " + writes + " writes answered");
    }
}
