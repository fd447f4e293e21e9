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

/** Runs fixed seeds of the {@link AgreementScenario}, and checks that it can fail. */
@Tag("slow")
class AgreementSimulationTest {
    private static final int SEEDS = Integer.getInteger("trestle.seeds", 12);

    private static Simulator simulator;

    @BeforeAll
    static void load() throws ReflectiveOperationException {
        simulator = Simulator.load(AgreementScenario.Runner.class);
    }

    @Test
    @Tag("selection")
    void theUserTheClusterAndTheBridgeAgree() {
        List<String> failures = LongStream.rangeClosed(1, SEEDS)
                .mapToObj(seed -> simulator.run(seed, "", null))
                .filter(outcome -> !outcome.problems().isEmpty())
                .map(outcome -> "seed " + outcome.seed() + " " + outcome.faults() + ": " + outcome.problems() + "\n")
                .toList();
        assertEquals(List.of(), failures, "see: JAVA_OPTS=-Dtrestle.calls=true deploy/simulate trace SEED");
    }

    @ParameterizedTest
    @EnumSource(names = {"CALLS_NOT_RECONCILED", "GRACE_PERIOD_NEVER_ENDS", "GRACE_PERIOD_TOO_SHORT"})
    void aPlantedBugIsFound(Defect defect) {
        assertTrue(LongStream.rangeClosed(1, 48)
                .anyMatch(seed -> simulator.run(seed, defect.name(), null).problems().stream()
                        .anyMatch(defect::causes)));
    }
}
