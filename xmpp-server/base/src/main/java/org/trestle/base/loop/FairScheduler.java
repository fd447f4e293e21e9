package org.trestle.base.loop;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;

/**
 * Divides the time of one event loop among its connections. A <em>round</em> lasts from one poll of the sockets to the next.
 * A connection works at once while its payer has not used a slice in this round. Otherwise it waits for a <em>turn</em> of one
 * slice. Turns follow the other work of a round, and the loop does not sleep while a connection waits.
 *
 * <p>The priorities share the turns by their weights, so that none starves, and a {@link PayerQueue} orders the payers of each
 * priority. Work without a {@link WorkShare}, such as that of the links between nodes, never waits. Confined to the loop.
 */
public final class FairScheduler {
    /** The slice of the lowest priority. Each higher priority has twice the weight and twice the slice. */
    static final Duration SLICE = Duration.ofNanos(500_000);

    /** Limits the turns of one round. Below it, they get half as much time as the round's other work, so that they advance on a busy loop. */
    static final Duration MAX_TURNS_PER_ROUND = Duration.ofMillis(16);

    /** The clock also runs during a garbage collection and while the thread waits for a processor, which is not the payer's fault. */
    static final Duration MAX_CHARGE = Duration.ofMillis(10);

    /** An event loop that has a scheduler. On any other executor, such as a simulated loop, all work runs at once. */
    public interface Host extends Executor {
        FairScheduler scheduler();

        /** Runs the task after the loop has next polled its sockets, or after the current poll. */
        void executeAfterPoll(Runnable task);
    }

    private final Host loop;
    private final LongSupplier nanos;
    private final Map<Priority, PayerQueue> queues = new EnumMap<>(Priority.class);

    private long round;
    private long virtualTime;
    private volatile long turns;

    /** Whether a task of this scheduler is queued on the loop. */
    private boolean serving;

    private long otherWorkStartNanos;
    private long turnsEndNanos;

    /** The share whose turn is in progress. A turn includes the tasks that it queues, such as the flush of its output. */
    private @Nullable WorkShare inTurn;

    private long turnStartNanos;

    /** The share whose work is being measured outside a turn. */
    private @Nullable WorkShare working;

    private long workStartNanos;

    public FairScheduler(Host loop, LongSupplier nanos) {
        this.loop = loop;
        this.nanos = nanos;
        for (Priority priority : Priority.values()) {
            queues.put(priority, new PayerQueue(priority, SLICE.toNanos()));
        }
    }

    static @Nullable FairScheduler of(Executor loop) {
        return loop instanceof Host host ? host.scheduler() : null;
    }

    /** The loop calls this before each poll. */
    public void beginRound() {
        round++;
    }

    /** Returns how often a connection has had to wait for a turn. Thread-safe. */
    public long turns() {
        return turns;
    }

    long round() {
        return round;
    }

    PayerQueue.Payer payer(Priority priority, String key) {
        return Objects.requireNonNull(queues.get(priority)).payer(key);
    }

    boolean mayWork(WorkShare share) {
        PayerQueue.Payer payer = share.payer(this);
        if (share == inTurn) {
            return nanos.getAsLong() - turnStartNanos < payer.queue().sliceNanos();
        }
        return !share.isWaiting() && payer.mayWork(round, share == working ? nanos.getAsLong() - workStartNanos : 0);
    }

    /** Starts to measure, and returns the payer for {@link #stop}. Returns null if the time is already being measured. */
    PayerQueue.@Nullable Payer start(WorkShare share) {
        if (working != null || share == inTurn) {
            return null;
        }
        PayerQueue.Payer payer = share.payer(this);
        working = share;
        workStartNanos = nanos.getAsLong();
        return payer;
    }

    void stop(PayerQueue.Payer payer) {
        working = null;
        payer.charge(round, chargeSince(workStartNanos));
    }

    private long chargeSince(long startNanos) {
        return Math.min(nanos.getAsLong() - startNanos, MAX_CHARGE.toNanos());
    }

    void enqueue(WorkShare share) {
        PayerQueue.Payer payer = share.payer(this);
        payer.queue().catchUp(virtualTime);
        payer.add(share);
        if (!serving) {
            serving = true;
            awaitPoll();
        }
    }

    private void awaitPoll() {
        otherWorkStartNanos = nanos.getAsLong();
        // The second task follows those that the round's reads and earlier tasks have queued.
        loop.executeAfterPoll(() -> loop.execute(this::beginTurns));
    }

    private void beginTurns() {
        long now = nanos.getAsLong();
        turnsEndNanos = now
                + Math.max(SLICE.toNanos(), Math.min((now - otherWorkStartNanos) / 2, MAX_TURNS_PER_ROUND.toNanos()));
        continueTurns();
    }

    private void continueTurns() {
        PayerQueue next = null;
        for (PayerQueue queue : queues.values()) {
            if (queue.hasWaiting() && (next == null || queue.weightedTime() <= next.weightedTime())) {
                next = queue;
            }
        }
        if (next == null) {
            serving = false;
        } else if (nanos.getAsLong() - turnsEndNanos >= 0) {
            awaitPoll();
        } else {
            virtualTime = next.weightedTime();
            giveTurn(next);
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the loop writes the counter.
    private void giveTurn(PayerQueue queue) {
        WorkShare share = queue.beginTurn();
        turns++;
        inTurn = share;
        turnStartNanos = nanos.getAsLong();
        try {
            share.takeTurn(this);
        } finally {
            loop.execute(() -> {
                inTurn = null;
                queue.endTurn(round, chargeSince(turnStartNanos));
                continueTurns();
            });
        }
    }
}
