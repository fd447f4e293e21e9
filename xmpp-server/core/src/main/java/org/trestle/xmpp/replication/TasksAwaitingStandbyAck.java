package org.trestle.xmpp.replication;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.trestle.base.time.Timers;

/**
 * Delays tasks until the standby node has acknowledged the replication records that were sent before them. If the
 * standby stops answering, this node checks that it still has a quorum by committing a log entry. If the commit
 * succeeds, the tasks run without the acknowledgement. Each event loop has its own instance, which is confined to it.
 *
 * <p>The wait lasts 0.6 s, or 5 s if the standby answers pings. The node does not continue without it while a witness leads. If only their
 * link is broken, it waits up to 8 s for one of the two to withdraw, because its own replicas may be needed.
 */
final class TasksAwaitingStandbyAck {
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    /**
     * The number of periodic checks after which this node stops waiting for an acknowledgement from a standby node that
     * is otherwise responsive. These checks take longer in total than the transport needs to replace a stuck
     * connection.
     */
    private static final int MAX_CHECKS_WITHOUT_ACK = 25;

    /**
     * The number of periodic checks for which this node waits even for a silent standby. The silence may include the pause
     * between two heartbeats, so it does not show that the standby has failed.
     */
    private static final int MIN_CHECKS_WITHOUT_ACK = 3;

    private final Executor loop;
    private final Timers timers;
    private final BooleanSupplier isStandbyResponsive;
    private final Supplier<CompletionStage<?>> quorumCheck;
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private long completed;
    private long confirmed;
    private int checks;
    private boolean checkScheduled;

    /**
     * @param isStandbyResponsive whether the standby is responsive
     * @param quorumCheck completes normally if this node still has a quorum
     */
    TasksAwaitingStandbyAck(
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
        confirmed = Math.max(confirmed, count);
        run(count);
    }

    /** Returns whether tasks have run although the standby may lack their records. */
    boolean isAheadOfStandby() {
        return completed > confirmed;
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
        if (completed != before
                || ++checks < MIN_CHECKS_WITHOUT_ACK
                || (checks < MAX_CHECKS_WITHOUT_ACK && isStandbyResponsive.getAsBoolean())) {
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
