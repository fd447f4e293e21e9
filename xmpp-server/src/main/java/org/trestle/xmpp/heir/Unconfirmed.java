package org.trestle.xmpp.heir;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.trestle.cluster.time.Timers;

/**
 * Tasks of one event loop that wait until the heir has heard what was said before them. When the heir is silent, one of the two is about
 * to be lost, and a majority tells which: a node that still gets an entry into the log goes on without it. Confined to that loop.
 */
final class Unconfirmed {
    /** An heir that has confirmed nothing for so long is silent. */
    private static final Duration SILENCE = Duration.ofMillis(200);

    private final Executor loop;
    private final Timers timers;
    private final Supplier<CompletionStage<?>> majority;
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private long done;
    private boolean watching;

    /** {@code majority}: asks one, and completes with its answer. */
    Unconfirmed(Executor loop, Timers timers, Supplier<CompletionStage<?>> majority) {
        this.loop = loop;
        this.timers = timers;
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
        while (done < count) {
            done++;
            tasks.remove().run();
        }
    }

    private void watch() {
        watching = !tasks.isEmpty();
        if (watching) {
            long before = done;
            timers.after(SILENCE, () -> loop.execute(() -> look(before)));
        }
    }

    private void look(long before) {
        if (done != before) {
            watch();
            return;
        }
        long count = count();
        majority.get()
                .whenCompleteAsync(
                        (answer, failed) -> {
                            if (failed == null && done == before) {
                                confirm(count);
                            }
                            watch();
                        },
                        loop);
    }
}
