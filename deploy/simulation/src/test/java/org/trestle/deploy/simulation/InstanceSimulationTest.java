package org.trestle.deploy.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.simulation.loader.Defect;

/** Runs fixed seeds of the {@link InstanceScenario}, and checks that it can fail. */
@Tag("slow")
class InstanceSimulationTest {
    private static final int SEEDS = 24;

    private static Simulator simulator;

    @BeforeAll
    static void load() throws ReflectiveOperationException {
        simulator = Simulator.load(InstanceScenario.Runner.class);
    }

    @Test
    void oneInstanceIsActiveAndAStandbyTakesOverInTime() {
        for (long seed = 1; seed <= SEEDS; seed++) {
            assertEquals(
                    List.of(),
                    simulator.run(seed, "", null).problems(),
                    "see: JAVA_OPTS=-Dtrestle.instances=true deploy/simulate trace " + seed);
        }
    }

    @Test
    void withoutTheLeaseBothAreActive() {
        assertTrue(LongStream.rangeClosed(1, SEEDS)
                .anyMatch(seed -> simulator.run(seed, Defect.NO_LEASE.name(), null).problems().stream()
                        .anyMatch(Defect.NO_LEASE::causes)));
    }
}
