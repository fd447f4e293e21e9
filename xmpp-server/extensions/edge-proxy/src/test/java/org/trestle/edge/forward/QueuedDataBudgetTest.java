package org.trestle.edge.forward;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class QueuedDataBudgetTest {
    private final List<String> aborted = new ArrayList<>();
    private final QueuedDataBudget budget = new QueuedDataBudget(3L * ForwardingHandler.BUFFER_BYTES, () -> {});

    @Test
    void theDirectionThatStalledFirstIsShedAtTheLimit() {
        QueuedDataBudget.Direction first = () -> aborted.add("first");
        QueuedDataBudget.Direction second = () -> aborted.add("second");
        budget.charge(first);
        budget.charge(second);
        budget.charge(first);
        assertEquals(List.of(), aborted);

        budget.charge(second);

        assertEquals(List.of("first"), aborted);
        assertFalse(budget.release(first), "a shed direction does not resume");
        budget.charge(second);
        assertEquals(List.of("first"), aborted, "the buffers of the shed direction are free again");
        assertFalse(budget.release(second));
        assertFalse(budget.release(second));
        assertTrue(budget.release(second), "reading resumes after the last buffer");
    }
}
