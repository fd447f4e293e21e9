package org.trestle.deploy.simulation;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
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
    void oneInstanceIsActiveAndAStandbyTakesOverInTime() throws IOException {
        CampaignTotals totals =
                Campaign.run(simulator, Long.getLong("trestle.first", 1), Long.getLong("trestle.seeds", SEEDS));
        assertFalse(
                totals.hasFailures(),
                "the output names the seeds; see: JAVA_OPTS=-Dtrestle.instances=true deploy/simulate trace SEED");
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_LEASE", "NO_LEASE_FENCE", "LEASE_FENCES_ACKNOWLEDGED", "NO_LEASE_ERRORS"})
    void aPlantedBugIsFound(Defect defect) {
        assertTrue(LongStream.rangeClosed(1, SEEDS)
                .anyMatch(seed -> simulator.run(seed, defect.name(), null).problems().stream()
                        .anyMatch(defect::causes)));
    }
}
