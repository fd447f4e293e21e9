package org.trestle.base.budget;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ResourceBudgetTest {
    private static final LimitedResource STATE = LimitedResource.bytes("state", "the state", "remove data");

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final ResourceBudget budget = new ResourceBudget(STATE, 1_000, registry);

    @Test
    void eachPriorityLeavesAReserveForTheHigherOnes() {
        long[] additional = {500, 200, 200, 100};
        for (Priority priority : Priority.values()) {
            assertTrue(budget.tryAcquire(additional[priority.ordinal()], priority));
            assertFalse(budget.tryAcquire(1, priority));
        }
        assertEquals(1_000, registry.get(ResourceBudget.USED_METER).gauge().value());
        assertEquals(4, registry.get(ResourceBudget.REFUSED_METER).counter().count());

        budget.release(301);
        assertTrue(budget.admits(1, Priority.ANONYMOUS));
        assertFalse(budget.admits(2, Priority.ANONYMOUS));
    }

    @Test
    void concurrentConsumersNeverExceedTheLimit() {
        long admitted = IntStream.range(0, 100_000)
                .parallel()
                .filter(attempt -> budget.tryAcquire(1, Priority.RESERVED))
                .count();
        assertEquals(1_000, admitted);
    }

    @Test
    void aNewBudgetReplacesTheGaugesOfTheOldOne() {
        budget.acquire(7);
        new ResourceBudget(STATE, 50, registry).acquire(3);
        assertEquals(3, registry.get(ResourceBudget.USED_METER).gauge().value());
        assertEquals(50, registry.get(ResourceBudget.LIMIT_METER).gauge().value());
    }
}
