package org.trestle.deploy.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.simulation.StandbyScenario.Combination;
import org.trestle.deploy.simulation.loader.Defect;
import org.trestle.deploy.simulation.workload.ProgramHabits;

/** Runs the combinations of the {@link StandbyScenario}, and checks that it can fail. */
class StandbySimulationTest {
    private static final List<Combination> ALL = Combination.all();

    /** This prime does not divide the number of any habit's values, so the sample has all of them. */
    private static final int SAMPLE_STEP = 59;

    private static Simulator simulator;

    @BeforeAll
    static void load() throws ReflectiveOperationException {
        simulator = Simulator.load(StandbyScenario.Runner.class);
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aSampleOfTheProgramsServesAgainInTime() {
        assertPass(IntStream.range(0, ALL.size()).filter(index -> index % SAMPLE_STEP == 0));
    }

    @Test
    @Tag("extended")
    void everyProgramServesAgainInTimeAfterEveryFault() {
        assertPass(IntStream.range(0, ALL.size()));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aDeafProgramRecoversFromAnOutageAndAControlledOneStopsBeforeItsSuccessorServes() {
        assertPass(IntStream.range(0, ALL.size()).filter(index -> {
            ProgramHabits habits = ALL.get(index).habits();
            StandbyScenario.Fault fault = ALL.get(index).fault();
            return habits.start().plus(habits.perStanza()).toSeconds() == 0
                    && (habits.waiting() == ProgramHabits.Waiting.GOES_DEAF
                            ? fault.isStartInOutage()
                            : habits.waiting() == ProgramHabits.Waiting.CANNOT_WAIT
                                    && fault == StandbyScenario.Fault.SWITCH);
        }));
    }

    private static void assertPass(IntStream indexes) {
        assertEquals(
                List.of(),
                indexes.mapToObj(index -> simulator.run(index, "", null))
                        .filter(outcome -> !outcome.problems().isEmpty())
                        .map(outcome -> outcome.seed() + " " + outcome.faults() + " " + outcome.problems())
                        .toList(),
                "see: JAVA_OPTS=-Dtrestle.standbys=true deploy/simulate trace SEED");
    }

    @ParameterizedTest
    @CsvSource({"STANDBY_NOT_CHECKED, SWITCH_TO_HUNG_STANDBY", "UNREAD_MESSAGES_NOT_RETURNED, HANG"})
    @Tag("slow")
    @Tag("selection")
    void aPlantedBugIsFound(Defect defect, StandbyScenario.Fault fault) {
        int index = ALL.indexOf(new Combination(ALL.get(0).habits(), fault));
        assertTrue(simulator.run(index, defect.name(), null).problems().stream().anyMatch(defect::causes));
    }
}
