package org.trestle.deploy.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the {@link OverloadScenario} on the real servers and connectors. {@code CommitAdmissionTest} has more cases. */
@Tag("slow")
@Tag("selection")
class OverloadSimulationTest {
    @Test
    void overloadSlowsDownOnlyThoseWhoCauseIt() throws ReflectiveOperationException {
        Simulator simulator = Simulator.load(OverloadScenario.class);
        for (long seed = 1; seed <= 2; seed++) {
            assertEquals(List.of(), simulator.run(seed, "", null).problems(), "seed " + seed);
        }
    }
}
