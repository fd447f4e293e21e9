package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.trestle.base.budget.HeapPlan;
import org.trestle.base.budget.LimitedResource;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.state.StateHeapEstimator;

final class HeapPlanTest {
    private static long sum(HeapPlan plan) {
        return HeapPlan.FIXED_BYTES
                + Capabilities.budgets().stream()
                        .mapToLong(resource -> resource.heapBytes(plan))
                        .sum();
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
            assertEquals(StateHeapEstimator.stateLimit(heap), StateBudgets.STATE.heapBytes(plan));
            long state = StateBudgets.STATE.heapBytes(plan);
            long sum = sum(plan) - state + Math.min(state, heap / 10);
            for (LimitedResource resource : Capabilities.budgets()) {

                assertTrue(resource.heapBytes(plan) >= resource.heapBytes(smaller), resource + " in " + plan);
            }
            assertTrue(sum <= heap, sum + " in " + plan);
            smaller = plan;
        }
    }
}
