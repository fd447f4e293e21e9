package org.trestle.xmpp.feature;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.store.StoreRequester;

final class PrincipalTaskQueueTest {
    private static final Principal REMOTE = Principal.remote("user@other.org", "other.org");
    private static final Principal ACCOUNT = Principal.account("alice@example.org");

    private long nanos;
    private final ResourceBudget budget = new ResourceBudget(
            LimitedResource.bytes("requests", "requests", "wait"), 1 << 20, new SimpleMeterRegistry());
    private final PrincipalTaskQueue queue = new PrincipalTaskQueue(budget, () -> nanos);

    private CompletableFuture<String> submit(Principal principal, CompletableFuture<String> work) {
        return queue.submit(StoreRequester.of(principal), 0, Runnable::run, () -> work)
                .toCompletableFuture();
    }

    @Test
    void onlyTheOverdueRequestsOfFreeIdentitiesAreRefused() {
        CompletableFuture<String> slow = new CompletableFuture<>();
        CompletableFuture<String> quick = CompletableFuture.completedFuture("answer");
        submit(REMOTE, slow);
        submit(ACCOUNT, slow);
        CompletableFuture<String> overdue = submit(REMOTE, quick);
        CompletableFuture<String> ofAccount = submit(ACCOUNT, quick);
        nanos += PrincipalTaskQueue.MAX_WAIT_OF_FREE_IDENTITIES.toNanos() + 1;
        CompletableFuture<String> recent = submit(REMOTE, quick);
        slow.complete("late");

        assertTrue(overdue.isCompletedExceptionally());
        assertEquals("answer", ofAccount.getNow(""));
        assertEquals("answer", recent.getNow(""));
        assertEquals(0, budget.used());
    }
}
