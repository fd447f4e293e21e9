package org.trestle.xmpp.feature;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.store.StoreException;
import org.trestle.store.StoreRequester;

/**
 * Queues the requests that read the store. The requests of one payer (an account, a network, a space or a registrable
 * domain) run one at a time, which keeps them in order and bounds the data that they hold. Waiting requests count
 * against the principal's share of a budget. Thread-safe.
 */
public final class PrincipalTaskQueue {
    private static final int TASK_BYTES = 1024;

    /** A waiting request holds its parsed elements, which occupy about this multiple of its serialized size. */
    private static final int PARSED_FACTOR = 3;

    /**
     * How long the request of a free identity may wait. Its reads are slow when they are large, so a backlog could
     * otherwise delay its whole group for minutes, with replies that nobody awaits any more.
     */
    static final Duration MAX_WAIT_OF_FREE_IDENTITIES = Duration.ofSeconds(10);

    private static final String TOO_MANY_WAITING =
            "too many requests are waiting for the server's storage; try again later";

    private final LongSupplier nanoTime;
    private final BudgetShares shares;
    private final AccountTaskQueue queue = new AccountTaskQueue();

    public PrincipalTaskQueue(ResourceBudget budget, LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.shares = budget.perPrincipal();
    }

    /**
     * Runs a task after the earlier tasks of the same payer, unless the requester has abandoned it by then.
     *
     * @param requestBytes the size of the stanza that the task holds
     * @param loop starts the task if it has to wait
     * @return a stage that fails with a {@link StoreException} if the task is refused or dropped
     */
    public <T> CompletionStage<T> submit(
            StoreRequester requester, int requestBytes, Executor loop, Supplier<CompletionStage<T>> task) {
        Principal principal = requester.principal();
        long bytes = TASK_BYTES + (long) requestBytes * PARSED_FACTOR;
        if (!shares.tryAcquire(principal, bytes)) {
            return refusal(TOO_MANY_WAITING);
        }
        long submitted = nanoTime.getAsLong();
        return queue.submit(principal.payers().get(0), loop, () -> {
                    if (requester.abandoned().getAsBoolean()) {
                        return refusal("the session has closed");
                    }
                    boolean overdue = principal.type().hasFreeIdentities()
                            && nanoTime.getAsLong() - submitted > MAX_WAIT_OF_FREE_IDENTITIES.toNanos();
                    return overdue ? refusal(TOO_MANY_WAITING) : task.get();
                })
                .whenComplete((result, failure) -> shares.release(principal, bytes));
    }

    private static <T> CompletionStage<T> refusal(String reason) {
        return CompletableFuture.failedFuture(new StoreException(StoreException.Reason.UNAVAILABLE, reason));
    }
}
