package org.trestle.cluster.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.trestle.cluster.state.StateHeapEstimator;

final class HeapPlanTest {
    @Test
    void theBudgetsOfEverySupportedHeapFitIntoItAndNeverShrinkAsItGrows() {
        HeapPlan smaller = new HeapPlan(HeapPlan.SMALLEST_HEAP_BYTES);
        for (long heap = HeapPlan.SMALLEST_HEAP_BYTES; heap <= 64L << 30; heap += 16L << 20) {
            HeapPlan plan = new HeapPlan(heap);
            assertEquals(StateHeapEstimator.stateLimit(heap), plan.bytes(LimitedResource.STATE));
            long sum = HeapPlan.FIXED_BYTES;
            for (LimitedResource resource : LimitedResource.values()) {
                sum += plan.bytes(resource);
                assertTrue(plan.bytes(resource) >= smaller.bytes(resource), resource + " in " + plan);
            }
            assertTrue(sum <= heap, sum + " in " + plan);
            smaller = plan;
        }
    }
}
