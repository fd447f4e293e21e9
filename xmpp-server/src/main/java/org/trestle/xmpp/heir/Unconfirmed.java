package org.trestle.xmpp.heir;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.trestle.cluster.time.Timers;

/**
 * Tasks of one event loop that wait until the heir has heard what was said before them. When the heir is silent, one of the two is about
 * to be lost, and a majority tells which: a node that still gets an entry into the log goes on without it. Confined to that loop.
 */
final class Unconfirmed {
    private static final Duration LOOK = Duration.ofMillis(200);

    /** Looks without a confirmation from an heir that is heard: longer than it takes to replace a link that is stuck. */
    private static final int PATIENCE = 25;

    private final Executor loop;
    private final Timers timers;
    private final BooleanSupplier isHeard;
    private final Supplier<CompletionStage<?>> majority;
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private long done;
    private int looks;
    private boolean watching;

    /** {@code isHeard}: whether the heir is; {@code majority}: asks one, and completes with its answer. */
    Unconfirmed(Executor loop, Timers timers, BooleanSupplier isHeard, Supplier<CompletionStage<?>> majority) {
        this.loop = loop;
        this.timers = timers;
        this.isHeard = isHeard;
        this.majority = majority;
    }

    void add(Runnable task) {
        tasks.add(task);
        if (!watching) {
            watch();
        }
    }

    /** How many were added so far. */
    long count() {
        return done + tasks.size();
    }

    /** Runs those of the first {@code count} that still wait. */
    void confirm(long count) {
        looks = 0;
        run(count);
    }

    private void run(long count) {
        while (done < count) {
            done++;
            tasks.remove().run();
        }
    }

    private void watch() {
        watching = !tasks.isEmpty();
        if (watching) {
            long before = done;
            timers.after(LOOK, () -> loop.execute(() -> look(before)));
        }
    }

    private void look(long before) {
        if (done != before || (++looks < PATIENCE && isHeard.getAsBoolean())) {
            watch();
            return;
        }
        long count = count();
        majority.get()
                .whenCompleteAsync(
                        (answer, failed) -> {
                            if (failed == null && done == before) {
                                run(count);
                            }
                            watch();
                        },
                        loop);
    }
}
