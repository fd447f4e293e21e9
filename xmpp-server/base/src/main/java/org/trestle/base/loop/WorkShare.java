package org.trestle.base.loop;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;

/**
 * One connection's access to the time of its event loop; see {@link FairScheduler}. It needs no closing, and follows the
 * connection to another loop. Confined to the connection's current loop.
 */
public final class WorkShare {
    private final Supplier<? extends Executor> loop;
    private final Queue<Runnable> tasks = new ArrayDeque<>(0);
    private volatile boolean waiting;

    /** Null after the first use, so that a connection holds only the key. */
    private @Nullable Supplier<Principal> principal;

    private Priority priority = Priority.UNAUTHENTICATED;
    private String key = "";

    // The payer is looked up once per round, because the table may drop it.
    private PayerQueue.@Nullable Payer payer;
    private @Nullable FairScheduler payerScheduler;
    private long payerRound;

    /** @param loop returns the connection's current event loop, on any thread */
    public WorkShare(Supplier<? extends Executor> loop, Supplier<Principal> principal) {
        this.loop = loop;
        this.principal = principal;
    }

    /** Charges further work to the first of this principal's {@linkplain Principal#payers payers}. */
    public void chargeTo(Supplier<Principal> other) {
        principal = other;
        payer = null;
    }

    /** Returns whether the connection may start or continue to work. If not, it must {@link #awaitTurn}. */
    public boolean mayWork() {
        FairScheduler scheduler = FairScheduler.of(loop.get());
        return scheduler == null || scheduler.mayWork(this);
    }

    /** Returns whether work of this connection waits for a turn, so that a timeout must not blame the peer. Thread-safe. */
    public boolean isWaiting() {
        return waiting;
    }

    /** Runs the work at once, and charges its time. */
    public void charge(Runnable work) {
        FairScheduler scheduler = FairScheduler.of(loop.get());
        PayerQueue.Payer charged = scheduler == null ? null : scheduler.start(this);
        try {
            work.run();
        } finally {
            if (scheduler != null && charged != null) {
                scheduler.stop(charged);
            }
        }
    }

    /** Runs the work at once if the connection may work, and otherwise in a turn. */
    public void run(Runnable work) {
        if (mayWork()) {
            charge(work);
        } else {
            awaitTurn(work);
        }
    }

    /** Runs the work in a turn of its own, after this connection's earlier turns. The caller must limit how many it requests. */
    public void awaitTurn(Runnable work) {
        tasks.add(work);
        if (!waiting) {
            waiting = true;
            enqueue();
        }
    }

    private void enqueue() {
        Executor current = loop.get();
        FairScheduler scheduler = FairScheduler.of(current);
        if (scheduler == null) {
            current.execute(() -> takeTurn(null));
        } else {
            scheduler.enqueue(this);
        }
    }

    void takeTurn(@Nullable FairScheduler granting) {
        Executor current = loop.get();
        if (FairScheduler.of(current) != granting) {
            current.execute(this::enqueue); // The connection has moved, so this thread must not touch its state.
            return;
        }
        Runnable work = tasks.remove();
        waiting = !tasks.isEmpty();
        if (waiting) {
            enqueue();
        }
        work.run();
    }

    PayerQueue.Payer payer(FairScheduler scheduler) {
        if (principal != null) {
            Principal known = principal.get();
            principal = null;
            priority = known.priority();
            key = known.payers().get(0);
        }
        if (payer == null || payerScheduler != scheduler || payerRound != scheduler.round()) {
            payer = scheduler.payer(priority, key);
            payerScheduler = scheduler;
            payerRound = scheduler.round();
        }
        return payer;
    }
}
