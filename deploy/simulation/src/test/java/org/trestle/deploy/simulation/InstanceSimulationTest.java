package org.trestle.deploy.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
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

    @ParameterizedTest
    @EnumSource(names = {"NO_LEASE", "NO_LEASE_FENCE", "LEASE_FENCES_ACKNOWLEDGED", "NO_LEASE_ERRORS"})
    void aPlantedBugIsFound(Defect defect) {
        assertTrue(LongStream.rangeClosed(1, SEEDS)
                .anyMatch(seed -> simulator.run(seed, defect.name(), null).problems().stream()
                        .anyMatch(defect::causes)));
    }
}
