package org.trestle.operations.cluster;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ClusterStatus;

/**
 * Decides when the service manager is told that the start has finished, which is normally when the node serves. The wait is
 * short while the node reaches no majority, because the other members may be started only after this one. Thread-safe.
 */
public final class StartupWait {
    static final Duration MAJORITY_TIMEOUT = Duration.ofSeconds(20);

    /** The time to catch up with the cluster. It is shorter than {@code TimeoutStartSec} in {@code trestle.service}. */
    static final Duration MAX_WAIT = Duration.ofMinutes(3);

    private final CompletableFuture<Void> serving = new CompletableFuture<>();
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    /** Starts the timeouts. */
    public void start(Supplier<ClusterStatus> status, Timers timers) {
        timers.after(MAX_WAIT, () -> ended.complete(false));
        timers.after(MAJORITY_TIMEOUT, () -> {
            ClusterStatus now = status.get();
            if (now.peers().size() <= 1 || now.failureTolerance() < 0) {
                ended.complete(false);
            }
        });
    }

    /** Records that the node serves. */
    public void markServing() {
        serving.complete(null);
        ended.complete(true);
    }

    /** Returns a future that completes with true when the node serves, or with false after a timeout. */
    public CompletableFuture<Boolean> ended() {
        return ended;
    }

    /** Returns a future that completes when the node serves for the first time. */
    public CompletableFuture<Void> serving() {
        return serving;
    }
}
