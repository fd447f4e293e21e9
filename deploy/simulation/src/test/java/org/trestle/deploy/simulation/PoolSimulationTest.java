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

/** Runs fixed seeds of the {@link PoolScenario}, and checks that it can fail. */
@Tag("slow")
class PoolSimulationTest {
    private static final int SEEDS = 40;

    /** The search for a defect ends at the first seed that finds it. */
    private static final int MAX_SEEDS_PER_DEFECT = 200;

    private static Simulator simulator;

    @BeforeAll
    static void load() throws ReflectiveOperationException {
        simulator = Simulator.load(PoolScenario.Runner.class);
    }

    @Test
    void eachCallIsOnOneInstanceAndAFailureAffectsOnlyItsOwnCalls() throws IOException {
        CampaignTotals totals =
                Campaign.run(simulator, Long.getLong("trestle.first", 1), Long.getLong("trestle.seeds", SEEDS));
        assertFalse(
                totals.hasFailures(),
                "the output names the seeds; see: JAVA_OPTS=-Dtrestle.pools=true deploy/simulate trace SEED");
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "POOL_.*")
    void aPlantedBugIsFound(Defect defect) {
        assertTrue(LongStream.rangeClosed(1, MAX_SEEDS_PER_DEFECT)
                .anyMatch(seed -> simulator.run(seed, defect.name(), null).problems().stream()
                        .anyMatch(defect::causes)));
    }
}
