package org.trestle.cluster.task;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeRole;

/**
 * Background work on the replicated state that any one node can do, such as deleting expired rows. The leader acts first.
 * The other nodes act after {@link #FOLLOWER_DELAY} if work remains, because the leader may have failed or may not run
 * this task, for example while it has XMPP disabled. Several nodes may therefore do the work at once, and it must be
 * idempotent.
 *
 * <p>Runs on one node never overlap, and wait until the node is serving. A failed run raises an alarm and is retried.
 * Thread-safe.
 */
public final class ClusterTask implements AutoCloseable {
    /** How long a follower leaves the work to the leader. */
    public static final Duration FOLLOWER_DELAY = Duration.ofSeconds(3);

    /** The delay before a failed run is retried. */
    public static final Duration RETRY_DELAY = Duration.ofSeconds(3);

    /** How often a waiting node checks whether it has become the leader or is serving again. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    private final Cluster cluster;
    private final Timers timers;
    private final BackgroundTaskHealth health;
    private final BooleanSupplier pending;
    private final Supplier<CompletionStage<Boolean>> work;
    private final Object lock = new Object();
    private volatile boolean closed;
    private volatile Timers.@Nullable Timer periodic;

    /** True from the moment at which a run is scheduled until it has finished. Guarded by the lock. */
    private boolean active;

    /** The shortest delay among the requests that the active run may not cover. Guarded by the lock. */
    private @Nullable Duration requested;

    /**
     * Creates an idle task. Neither callback may block.
     *
     * @param pending returns quickly whether there may be work; called on any thread
     * @param work does a bounded amount of the work, and completes with true if it must run again at once; called on the
     *     timers' thread
     */
    public ClusterTask(
            Cluster cluster,
            Timers timers,
            BackgroundTaskHealth health,
            BooleanSupplier pending,
            Supplier<CompletionStage<Boolean>> work) {
        this.cluster = cluster;
        this.timers = timers;
        this.health = health;
        this.pending = pending;
        this.work = work;
    }

    /** Runs the reaction to one event on the timers' thread: at once on the leader, and later on a follower. */
    public static void once(Cluster cluster, Timers timers, Runnable reaction) {
        timers.after(Duration.ZERO, () -> {
            if (isLeader(cluster)) {
                reaction.run();
            } else {
                timers.after(FOLLOWER_DELAY, reaction);
            }
        });
    }

    /** Requests a run after each interval, until the task is closed. */
    public void repeatEvery(Duration interval) {
        periodic = timers.after(interval, () -> {
            if (!closed) {
                repeatEvery(interval);
                request(Duration.ZERO);
            }
        });
    }

    /** Requests a run after the delay. A run that is already scheduled serves this request too. */
    public void request(Duration delay) {
        boolean hasWork = pending.getAsBoolean();
        synchronized (lock) {
            if (active) {
                requested = requested == null || delay.compareTo(requested) < 0 ? delay : requested;
                return;
            }
            active = hasWork;
        }
        if (hasWork) {
            timers.after(delay, () -> awaitTurn(FOLLOWER_DELAY));
        }
    }

    private void awaitTurn(Duration followerDelay) {
        if (closed) {
            return;
        }
        synchronized (lock) {
            requested = null;
        }
        if (!pending.getAsBoolean()) {
            health.succeeded(); // Another node has done the work.
            finish();
        } else if (cluster.serving() && (followerDelay.compareTo(Duration.ZERO) <= 0 || isLeader(cluster))) {
            run();
        } else {
            timers.after(POLL_INTERVAL, () -> awaitTurn(followerDelay.minus(POLL_INTERVAL)));
        }
    }

    private void run() {
        health.watch(CompletableFuture.completedFuture(null).thenCompose(start -> work.get()))
                .whenComplete((more, failure) -> {
                    if (failure != null) {
                        timers.after(RETRY_DELAY, () -> awaitTurn(Duration.ZERO));
                    } else if (more) {
                        timers.after(Duration.ZERO, () -> awaitTurn(Duration.ZERO));
                    } else {
                        finish();
                    }
                });
    }

    private void finish() {
        Duration next;
        synchronized (lock) {
            next = requested;
            requested = null;
            active = false;
        }
        if (next != null) {
            request(next);
        }
    }

    private static boolean isLeader(Cluster cluster) {
        return cluster.status().role() == NodeRole.LEADER;
    }

    /** Starts no further runs. A run in progress is not interrupted. */
    @Override
    public void close() {
        closed = true;
        Timers.Timer timer = periodic;
        if (timer != null) {
            timer.cancel();
        }
    }
}
