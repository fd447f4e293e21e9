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
 * The tasks of one event loop that wait for the standby to acknowledge earlier replication records. If the standby is
 * silent, one of the two nodes is about to be declared lost, and the quorum decides which: a node that can still commit
 * a log entry continues without the standby. Confined to that event loop.
 */
final class Unconfirmed {
    private static final Duration LOOK = Duration.ofMillis(200);

    /**
     * How many checks may pass without an acknowledgement while the standby is otherwise responsive. This is longer
     * than the replacement of a stuck link takes.
     */
    private static final int PATIENCE = 25;

    private final Executor loop;
    private final Timers timers;
    private final BooleanSupplier isHeard;
    private final Supplier<CompletionStage<?>> majority;
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private long done;
    private int looks;
    private boolean watching;

    /**
     * @param isHeard whether the standby is responsive
     * @param majority completes normally if this node still has a quorum
     */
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

    /** Returns the number of tasks added so far. */
    long count() {
        return done + tasks.size();
    }

    /** Runs those of the first {@code count} tasks that are still waiting. */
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
