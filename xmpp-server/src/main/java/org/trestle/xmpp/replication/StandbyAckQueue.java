package org.trestle.xmpp.replication;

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
final class StandbyAckQueue {
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    /**
     * The number of periodic checks that may pass without an acknowledgement while the standby is otherwise responsive.
     * Together they last longer than the transport needs to replace a stuck link.
     */
    private static final int MAX_CHECKS_WITHOUT_ACK = 25;

    private final Executor loop;
    private final Timers timers;
    private final BooleanSupplier isStandbyResponsive;
    private final Supplier<CompletionStage<?>> quorumCheck;
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private long completed;
    private int checks;
    private boolean checkScheduled;

    /**
     * @param isStandbyResponsive whether the standby is responsive
     * @param quorumCheck completes normally if this node still has a quorum
     */
    StandbyAckQueue(
            Executor loop,
            Timers timers,
            BooleanSupplier isStandbyResponsive,
            Supplier<CompletionStage<?>> quorumCheck) {
        this.loop = loop;
        this.timers = timers;
        this.isStandbyResponsive = isStandbyResponsive;
        this.quorumCheck = quorumCheck;
    }

    void add(Runnable task) {
        tasks.add(task);
        if (!checkScheduled) {
            scheduleCheck();
        }
    }

    /** Returns the number of tasks added so far. */
    long count() {
        return completed + tasks.size();
    }

    /** Runs those of the first {@code count} tasks that are still waiting. */
    void confirm(long count) {
        checks = 0;
        run(count);
    }

    private void run(long count) {
        while (completed < count) {
            completed++;
            tasks.remove().run();
        }
    }

    private void scheduleCheck() {
        checkScheduled = !tasks.isEmpty();
        if (checkScheduled) {
            long before = completed;
            timers.after(CHECK_INTERVAL, () -> loop.execute(() -> check(before)));
        }
    }

    private void check(long before) {
        if (completed != before || (++checks < MAX_CHECKS_WITHOUT_ACK && isStandbyResponsive.getAsBoolean())) {
            scheduleCheck();
            return;
        }
        long count = count();
        quorumCheck
                .get()
                .whenCompleteAsync(
                        (answer, failed) -> {
                            if (failed == null && completed == before) {
                                run(count);
                            }
                            scheduleCheck();
                        },
                        loop);
    }
}
