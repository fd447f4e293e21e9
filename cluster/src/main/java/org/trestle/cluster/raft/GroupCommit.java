package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.utils.concurrent.Scheduled;
import io.atomix.utils.concurrent.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Delays command batches briefly on the leader, so that the batches of several nodes share one replication round. A
 * round costs one append request and one fsync per node, however many entries it carries. The batches are appended in a
 * single task, which makes Atomix put them into the same round. Runs on the Raft thread.
 *
 * <p>While several nodes are submitting batches, a round starts {@link #MAX_INTERVAL} after the previous one, or after
 * only {@link #MIN_INTERVAL} if a batch from each of those nodes is already waiting. The commands that a node submits
 * meanwhile collect in its next batch. There is no delay if the cluster is
 * nearly idle or one node submits all commands.
 */
final class GroupCommit {
    private static final Duration MIN_INTERVAL = Duration.ofMillis(3);
    static final Duration MAX_INTERVAL = Duration.ofMillis(4);

    /** A node is expected to submit another batch for this long after its last one. */
    private static final Duration ACTIVE_PERIOD = Duration.ofMillis(30);

    private final Scheduler raftThread;
    private final LongSupplier nanos;

    private final Map<MemberId, Long> lastSubmitted = new HashMap<>();
    private List<Runnable> waiting = new ArrayList<>();
    private @Nullable Scheduled timer;
    private long lastRoundNanos;

    GroupCommit(Scheduler raftThread, LongSupplier nanos) {
        this.raftThread = raftThread;
        this.nanos = nanos;
        this.lastRoundNanos = nanos.getAsLong() - MAX_INTERVAL.toNanos();
    }

    /**
     * Runs {@code append} either now or when the next replication round starts. That task appends a batch from
     * {@code node} to the log and must not throw.
     */
    void add(MemberId node, Runnable append) {
        long now = nanos.getAsLong();
        lastSubmitted.put(node, now);
        lastSubmitted.values().removeIf(submitted -> now - submitted > ACTIVE_PERIOD.toNanos());
        waiting.add(append);
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
        Duration interval = waiting.size() < lastSubmitted.size() ? MAX_INTERVAL : MIN_INTERVAL;
        // Atomix's timers count whole milliseconds. The wait is rounded down, so the next replication round may start
        // up to one millisecond early.
        long waitMillis = interval.minusNanos(now - lastRoundNanos).toMillis();
        if (waitMillis <= 0 || lastSubmitted.size() == 1) {
            startRound();
        } else {
            timer = raftThread.schedule(Duration.ofMillis(waitMillis), this::startRound);
        }
    }

    private void startRound() {
        timer = null;
        lastRoundNanos = nanos.getAsLong();
        List<Runnable> round = waiting;
        waiting = new ArrayList<>();
        round.forEach(Runnable::run);
    }
}
