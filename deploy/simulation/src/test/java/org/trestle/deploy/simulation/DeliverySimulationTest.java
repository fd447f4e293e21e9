package org.trestle.deploy.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.simulation.cluster.Engine;
import org.trestle.deploy.simulation.cluster.Layout;
import org.trestle.deploy.simulation.loader.Defect;
import org.trestle.deploy.simulation.workload.SlowRecipient;

/** Runs the delivery simulation, for fixed seeds, and checks that it is reproducible and can fail. */
class DeliverySimulationTest {
    private static final int FIXED_SEEDS = 2 * Theme.PERIOD;

    /** The last of these runs on the production engine. */
    private static final int REPLAYED_SEEDS = 3;

    private static Simulator simulator;

    @BeforeAll
    static void load() throws ReflectiveOperationException {
        simulator = Simulator.load();
    }

    static void assertPasses(Simulator simulator, long firstSeed, int count) {
        for (long seed = firstSeed; seed < firstSeed + count; seed++) {
            assertPasses(simulator, seed);
        }
    }

    static Simulator.Outcome assertPasses(Simulator simulator, long seed) {
        Simulator.Outcome outcome = simulator.run(seed, "", null);
        assertEquals(List.of(), outcome.problems(), "see: deploy/simulate trace " + seed);
        return outcome;
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void fixedSeedsKeepTheGuarantee() {
        LongStream.rangeClosed(1, FIXED_SEEDS)
                .filter(seed -> Theme.of(seed) != Theme.SLOW_RECIPIENT)
                .forEach(seed -> assertPasses(simulator, seed));
    }

    /** These are the rest of the fixed seeds. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void aSlowRecipientDelaysNobodyElse() {
        List<Long> seeds = LongStream.rangeClosed(1, FIXED_SEEDS)
                .filter(seed -> Theme.of(seed) == Theme.SLOW_RECIPIENT)
                .boxed()
                .toList();
        assertEquals(
                List.of(
                        SlowRecipient.Kind.SLOW_GATEWAY,
                        SlowRecipient.Kind.SLEEPING_PHONE,
                        SlowRecipient.Kind.STOPPED_CONNECTOR,
                        SlowRecipient.Kind.OWN_SLEEPING_DEVICE),
                seeds.stream().map(Theme::slowRecipientOf).toList());
        seeds.forEach(seed -> assertPasses(simulator, seed));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aSeedReplaysExactlyWhateverRanBefore() throws ReflectiveOperationException {
        assertEquals(Engine.PRODUCTION, Engine.of(REPLAYED_SEEDS, Layout.unlabeled(3)));
        assertReplays(simulator, LongStream.iterate(REPLAYED_SEEDS, seed -> seed > 0, seed -> seed - 1));
    }

    static void assertReplays(Simulator simulator, LongStream seeds) throws ReflectiveOperationException {
        Simulator fresh = Simulator.load();
        for (long seed : seeds.toArray()) {
            List<String> first = new ArrayList<>();
            List<String> second = new ArrayList<>();
            Simulator.Outcome untraced = simulator.run(seed, "", null);
            assertEquals(untraced, fresh.run(seed, "", first::add));
            assertEquals(untraced, simulator.run(seed, "", second::add));
            assertEquals(first, second);
            assertTrue(first.stream().anyMatch(line -> line.contains("<message")), "the trace shows no stanzas");
            assertNotEquals(untraced.digest(), simulator.run(seed + 1, "", null).digest());
        }
    }

    /** These seeds give the default tier a whole cluster under faults. The last one runs on the production engine. */
    @Test
    void theFirstSeedsKeepTheGuarantee() {
        assertPasses(simulator, 1, REPLAYED_SEEDS);
    }

    @Test
    void aDefectMakesASeedFail() {
        Defect defect = Defect.NO_DUPLICATE_FILTER;
        assertTrue(LongStream.rangeClosed(1, FIXED_SEEDS)
                .anyMatch(seed -> simulator.run(seed, defect.name(), null).problems().stream()
                        .anyMatch(defect::causes)));
    }
}
