package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class HeapGrowthPolicyTest {
    private final HeapGrowthPolicy policy = new HeapGrowthPolicy(60);

    @Test
    void garbageThatAnOccasionalMarkingFreesNeverGrowsTheHeap() {
        for (int collection = 0; collection < 200; collection++) {
            assertFalse(policy.shouldGrow(45 + collection % 20, 100));
        }
    }

    @Test
    void frequentMarkingGrowsTheHeapUntilTheLiveDataFits() {
        for (int collection = 0; collection < 16; collection++) {
            policy.shouldGrow(57 + collection % 8, 100);
        }
        assertTrue(policy.shouldGrow(57, 100));
        assertTrue(policy.shouldGrow(90, 125));
        assertFalse(policy.shouldGrow(90, 160));
    }
}
