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
 * Lets the leader append the command batches of several nodes in one replication round. A round costs one append
 * request and one fsync per node, however many entries it carries. Atomix puts all entries that one task appends into
 * the same round.
 *
 * <p>While several nodes are submitting batches, a round starts {@link #MAX_INTERVAL} after the previous one. If each
 * of those nodes already has a batch waiting, it starts after only {@link #MIN_INTERVAL}. A node has only one batch in
 * flight, so the commands that it submits during the wait collect in its next batch. There is no wait if the cluster is
 * nearly idle or one node submits all commands. Runs on the Raft thread.
 */
final class GroupCommit {
    private static final Duration MIN_INTERVAL = Duration.ofMillis(3);
    private static final Duration MAX_INTERVAL = Duration.ofMillis(4);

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

    /** Runs {@code append}, which appends a batch of the node, now or with the next round. It must not throw. */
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
        // Atomix's timers count whole milliseconds, so a round starts up to one millisecond early.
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
