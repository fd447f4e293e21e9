package org.trestle.cluster.liveness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.time.Timers;

/**
 * Those who wait until an entry is applied on every member that can be reached, each for a bounded time: a member that
 * died a moment ago must not hold up a login.
 */
final class EverywhereQueue {
    /** Whether an entry is applied wherever it has to be. */
    interface Reach {
        boolean reaches(long index, @Nullable NodeId owner);
    }

    private final Timers timers;
    private final Duration look;
    private final Reach everywhere;
    private final LongConsumer ask;
    private final Executor notifier;
    private final AtomicBoolean checking = new AtomicBoolean();
    private final ConcurrentLinkedQueue<Waiter> waiters = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean asking = new AtomicBoolean();
    private final AtomicLong highest = new AtomicLong();
    private final AtomicBoolean watching = new AtomicBoolean();

    private record Waiter(long index, @Nullable NodeId owner, long deadline, CompletableFuture<Void> done) {}

    /**
     * @param look how often those who wait are looked at when there is no news
     * @param ask has the other members tell when they have applied an entry
     * @param notifier scans the queue and completes the waiters, which is client work
     */
    EverywhereQueue(Timers timers, Duration look, Reach everywhere, LongConsumer ask, Executor notifier) {
        this.timers = timers;
        this.look = look;
        this.everywhere = everywhere;
        this.ask = ask;
        this.notifier = notifier;
    }

    /**
     * @param owner who must have applied it, or be lost, even if it cannot be reached; null for nobody
     * @param patience how long to wait at most
     */
    CompletionStage<Void> await(long index, @Nullable NodeId owner, Duration patience) {
        if (everywhere.reaches(index, owner)) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        waiters.add(new Waiter(index, owner, timers.nanos() + patience.toNanos(), done));
        if (highest.getAndAccumulate(index, Math::max) < index && asking.compareAndSet(false, true)) {
            // One request covers all waiters of a batch.
            notifier.execute(() -> {
                asking.set(false);
                ask.accept(highest.get());
            });
        }
        check(); // the news may have come between the first look and the entry in the queue
        watchDeadlines();
        return done;
    }

    boolean isEmpty() {
        return waiters.isEmpty();
    }

    /** Some member has applied more, or is out of reach. */
    void check() {
        if (!waiters.isEmpty() && checking.compareAndSet(false, true)) {
            notifier.execute(this::completeReady);
        }
    }

    private void completeReady() {
        checking.set(false);
        long now = timers.nanos();
        List<Waiter> ready = new ArrayList<>();
        for (Iterator<Waiter> each = waiters.iterator(); each.hasNext(); ) {
            Waiter waiter = each.next();
            if (now - waiter.deadline() >= 0 || everywhere.reaches(waiter.index(), waiter.owner())) {
                each.remove();
                ready.add(waiter);
            }
        }
        ready.forEach(waiter -> waiter.done().complete(null));
    }

    private void watchDeadlines() {
        if (!waiters.isEmpty() && watching.compareAndSet(false, true)) {
            timers.after(look, () -> {
                watching.set(false);
                check();
                if (!waiters.isEmpty()) {
                    ask.accept(highest.get());
                }
                watchDeadlines();
            });
        }
    }
}
