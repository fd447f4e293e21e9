package org.trestle.net.buffer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;

final class EvictingMemoryBudgetTest {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final EvictingMemoryBudget budget =
            new EvictingMemoryBudget(ConnectionResourceBudgets.INPUT_BUFFERS, 800, registry);
    private final List<String> shed = new ArrayList<>();

    private EvictingMemoryBudget.Account use(String name, long amount, Priority priority) {
        EvictingMemoryBudget.Account account = budget.open(() -> shed.add(name));
        account.set(amount, priority);
        return account;
    }

    @Test
    void shedsLargestConsumerOfLowestPriority() {
        use("account", 400, Priority.ACCOUNT);
        use("small", 100, Priority.UNAUTHENTICATED);
        EvictingMemoryBudget.Account large = use("large", 250, Priority.UNAUTHENTICATED);
        use("new", 100, Priority.UNAUTHENTICATED);
        assertEquals(List.of("large"), shed);
        assertEquals(600, budget.used());
        assertEquals(1, registry.get(ResourceBudget.REFUSED_METER).counter().count());
        large.clear();
        assertEquals(600, budget.used(), "a shed account is not released twice");
    }

    @Test
    void shedsOldestAmongEquals() {
        use("old", 300, Priority.ANONYMOUS);
        use("middle", 300, Priority.ANONYMOUS);
        use("new", 300, Priority.ANONYMOUS);
        assertEquals(List.of("old"), shed);
    }

    @Test
    void sessionsCannotLockOutLogins() {
        use("session", 800, Priority.ANONYMOUS);
        use("login", 50, Priority.UNAUTHENTICATED);
        assertEquals(List.of("session"), shed);
    }

    @Test
    void neverShedsReservedConsumers() {
        use("account", 50, Priority.ACCOUNT);
        use("operator", 900, Priority.RESERVED);
        assertEquals(List.of("account"), shed);
        assertEquals(900, budget.used());
    }
}
