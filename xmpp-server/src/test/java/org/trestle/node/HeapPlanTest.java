package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.HeapPlan;
import org.trestle.base.budget.LimitedResource;
import org.trestle.cluster.state.StateHeapEstimator;

final class HeapPlanTest {
    private static long sum(HeapPlan plan) {
        return HeapPlan.FIXED_BYTES
                + Stream.of(LimitedResource.values()).mapToLong(plan::bytes).sum();
    }

    @Test
    void allBudgetsFitIntoTheSmallestHeap() {
        long sum = sum(new HeapPlan(HeapPlan.SMALLEST_HEAP_BYTES));
        assertTrue(sum < HeapPlan.SMALLEST_HEAP_BYTES, sum + " bytes");
    }

    @Test
    void budgetsGrowWithTheHeapAndFitBesideAStateOfATenth() {
        HeapPlan smaller = new HeapPlan(HeapPlan.SMALLEST_HEAP_BYTES);
        for (long heap = HeapPlan.SMALLEST_HEAP_BYTES; heap <= 64L << 30; heap += 16L << 20) {
            HeapPlan plan = new HeapPlan(heap);
            assertEquals(StateHeapEstimator.stateLimit(heap), plan.bytes(LimitedResource.STATE));
            long state = plan.bytes(LimitedResource.STATE);
            long sum = sum(plan) - state + Math.min(state, heap / 10);
            for (LimitedResource resource : LimitedResource.values()) {

                assertTrue(plan.bytes(resource) >= smaller.bytes(resource), resource + " in " + plan);
            }
            assertTrue(sum <= heap, sum + " in " + plan);
            smaller = plan;
        }
    }
}
