package org.trestle.cluster.raft;

import java.lang.reflect.InvocationTargetException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.base.io.DurableFiles;

/** Runs each scenario of {@link RestoreSimulation} with the seeds that {@link EngineSimulationTest} describes. */
@Tag("slow")
final class RestoreSimulationTest {
    private static final int SEEDS = Integer.getInteger("trestle.seeds", 12);
    private static final long FIRST = Long.getLong("trestle.seed", 1);
    private static final ClassLoader SIMULATED = new SimulatedTime();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "aRestoredMajorityThatServesAloneOverwritesNothing",
                "theNewestHistoryWinsIfAllNodesStartTogether",
                "aRestoredMinorityCatchesUp",
                "aNodeThatRestartsAloneLoadsItsDisk",
                "aLeaderThatResumesItsTermOverwritesNothing"
            })
    void holds(String scenario) throws Exception {
        Class<?> type = SIMULATED.loadClass(RestoreSimulation.class.getName());
        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            Path directory = EngineSimulationTest.directory();
            try (AutoCloseable simulation = (AutoCloseable) type.getConstructors()[0].newInstance(seed, directory)) {
                type.getMethod(scenario).invoke(simulation);
            } catch (InvocationTargetException failed) {
                throw new AssertionError(
                        scenario + " -Dtrestle.seed=" + seed + " -Dtrestle.seeds=1: " + failed.getCause(),
                        failed.getCause());
            } finally {
                DurableFiles.deleteTree(directory);
            }
        }
    }
}
