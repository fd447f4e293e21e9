package org.trestle.node;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.trestle.base.time.Timers;

/** Runs the timers of a real node before they are due, so that a test need not know its periodic tasks or wait for them. */
final class EarlyTimers {
    private final Set<Pending> pending = ConcurrentHashMap.newKeySet();

    /** Runs every task that is scheduled now, and waits for them. */
    void runPending() throws Exception {
        List<CompletableFuture<Void>> runs = new ArrayList<>();
        for (Pending each : List.copyOf(pending)) {
            CompletableFuture<Void> done = new CompletableFuture<>();
            each.timers.after(Duration.ZERO, each);
            each.timers.after(Duration.ZERO, () -> done.complete(null));
            runs.add(done);
        }
        CompletableFuture.allOf(runs.toArray(CompletableFuture<?>[]::new)).get(90, TimeUnit.SECONDS);
    }

    private final class Pending implements Runnable {
        private final Timers timers;
        private final Runnable task;

        Pending(Timers timers, Runnable task) {
            this.timers = timers;
            this.task = task;
        }

        @Override
        public void run() {
            if (pending.remove(this)) {
                task.run();
            }
        }
    }

    Timers wrap(Timers real) {
        return new Timers() {
            @Override
            public long nanos() {
                return real.nanos();
            }

            @Override
            public Instant now() {
                return real.now();
            }

            @Override
            public Instant confirmedNow() {
                return real.confirmedNow();
            }

            @Override
            public Instant recordTime() {
                return real.recordTime();
            }

            @Override
            public Instant highestTime() {
                return real.highestTime();
            }

            @Override
            public Timer after(Duration delay, Runnable task) {
                Pending entry = new Pending(real, task);
                pending.add(entry);
                Timer timer = real.after(delay, entry);
                return () -> {
                    pending.remove(entry);
                    timer.cancel();
                };
            }

            @Override
            public Timers on(ScheduledExecutorService loop) {
                return wrap(real.on(loop));
            }
        };
    }
}
