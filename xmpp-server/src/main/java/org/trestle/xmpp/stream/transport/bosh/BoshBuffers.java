package org.trestle.xmpp.stream.transport.bosh;

import java.util.concurrent.Executor;
import org.trestle.cluster.budget.Priority;
import org.trestle.net.buffer.BufferBudgets;
import org.trestle.net.buffer.SheddingBudget;

/** Charges the requests and the cached responses of one BOSH session to the budget for input buffers. Used on the session's loop. */
final class BoshBuffers {
    private final BoshWindow window;
    private final SheddingBudget.Account requests;
    private final SheddingBudget.Account cache;
    private Priority priority = Priority.UNAUTHENTICATED;

    /**
     * @param loop runs a task on the session's loop
     * @param abort ends the session
     */
    BoshBuffers(BufferBudgets budgets, BoshWindow window, Executor loop, Runnable abort) {
        this.window = window;
        this.requests = budgets.input().open(() -> loop.execute(abort));
        this.cache = budgets.input().open(() -> loop.execute(this::clearCache));
    }

    void priority(Priority trust) {
        priority = trust;
    }

    /**
     * Updates the memory that is charged to the budget.
     *
     * @param otherBytes the size of the output that is buffered before login, when there is no XMPP session to charge
     *     it to
     */
    void update(long otherBytes) {
        requests.set(BufferBudgets.inputCharge(window.bytes() + otherBytes), priority);
        // A session rarely needs its response cache, so the cache is discarded first when memory is short.
        cache.set(BufferBudgets.inputCharge(window.responseCache().bytes()), Priority.UNAUTHENTICATED);
    }

    private void clearCache() {
        window.responseCache().clear();
        cache.clear();
    }

    void release() {
        requests.clear();
        clearCache();
    }
}
