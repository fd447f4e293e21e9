package org.trestle.xmpp.stream.transport.bosh;

import java.util.concurrent.Executor;
import org.trestle.base.budget.Priority;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.net.buffer.EvictingMemoryBudget;

/**
 * Counts the memory of one BOSH session's requests and cached responses against the node's limit for input buffers.
 * Confined to the session's event loop.
 */
final class BoshBuffers {
    private final BoshWindow window;
    private final EvictingMemoryBudget.Account requests;
    private final EvictingMemoryBudget.Account cache;
    private Priority priority = Priority.UNAUTHENTICATED;

    /**
     * @param loop runs a task on the session's loop
     * @param abort ends the session
     */
    BoshBuffers(ConnectionResourceBudgets budgets, BoshWindow window, Executor loop, Runnable abort) {
        this.window = window;
        this.requests = budgets.input().open(() -> loop.execute(abort));
        this.cache = budgets.input().open(() -> loop.execute(this::clearCache));
    }

    void priority(Priority trust) {
        priority = trust;
    }

    /**
     * Updates the memory that this session counts against the node's limit for input buffers.
     *
     * @param otherBytes the size of the output that is buffered before login. It is counted here because no XMPP
     *     session exists yet to account for it.
     */
    void update(long otherBytes) {
        requests.set(ConnectionResourceBudgets.inputCharge(window.bytes() + otherBytes), priority);
        // Give the response cache the lowest priority, so that it is discarded first when memory is short. A session
        // rarely needs it.
        cache.set(ConnectionResourceBudgets.inputCharge(window.responseCache().bytes()), Priority.UNAUTHENTICATED);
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
