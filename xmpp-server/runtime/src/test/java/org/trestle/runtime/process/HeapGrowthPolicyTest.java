package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.trestle.runtime.process.HeapGrowthPolicy.FreeRatios;

final class HeapGrowthPolicyTest {
    private final HeapGrowthPolicy policy = new HeapGrowthPolicy(60);

    @Test
    void garbageThatAnOccasionalMarkingFreesNeverGrowsTheHeap() {
        for (int collection = 0; collection < 200; collection++) {
            assertEquals(FreeRatios.STEADY, policy.afterCollection(0, 45 + collection % 20, 100));
        }
    }

    @Test
    void frequentMarkingGrowsTheHeapUntilTheLiveDataFits() {
        for (int collection = 0; collection < 16; collection++) {
            policy.afterCollection(0, 57 + collection % 8, 100);
        }
        assertEquals(FreeRatios.GROWING, policy.afterCollection(0, 57, 100));
        assertEquals(FreeRatios.GROWING, policy.afterCollection(0, 90, 125));
        assertEquals(FreeRatios.STEADY, policy.afterCollection(0, 90, 160));
    }

    @Test
    void anIdleHeapStaysSmallUntilTheLoadReturns() {
        long nanos = 0;
        for (int collection = 0; collection < 20; collection++) {
            nanos += Duration.ofMinutes(3).toNanos();
            assertEquals(FreeRatios.IDLE, policy.afterCollection(nanos, 70, 100));
        }
        assertEquals(FreeRatios.GROWING, policy.afterCollection(nanos + 1, 70, 100));
    }
}
