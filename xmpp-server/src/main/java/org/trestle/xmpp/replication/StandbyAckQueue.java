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
 * Queues the tasks of one event loop until the standby node has acknowledged the replication records that precede them.
 * If the standby stops answering, the queue checks whether this node can still commit a log entry. If it can, this node
 * is on the side of the quorum, and the tasks run without the acknowledgement. Confined to that event loop.
 */
final class StandbyAckQueue {
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    /**
     * How many periodic checks to wait for an acknowledgement from a standby that still sends other traffic. The total
     * wait is longer than the transport needs to replace a stuck connection.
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

    /** Confirms the first {@code count} tasks that were ever added, and runs those that have not run yet. */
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
