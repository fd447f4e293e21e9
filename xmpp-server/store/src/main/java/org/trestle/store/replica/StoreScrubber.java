package org.trestle.store.replica;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.NodeId;
import org.trestle.store.Store;
import org.trestle.store.StoreException;

/**
 * Verifies this node's replica in the background at a limited rate, so that damage is found and repaired while other
 * members still have the data. A scrub runs soon after the node starts, whenever the replica's state changes, when
 * another member asks for it, and daily. Thread-safe.
 */
final class StoreScrubber {

    static final Duration INTERVAL = Duration.ofDays(1);
    private static final Duration START_DELAY = Duration.ofSeconds(10);

    /** The interval while a difference is unresolved, or after a scrub that failed. */
    private static final Duration RETRY_INTERVAL = Duration.ofMinutes(5);

    private static final String SCRUB = "store-scrub";

    /** Announces a scrub without differences, after which a member that has reported one looks again. */
    private static final String INTACT = "store-intact";

    /** A step reads at most about 512 KiB, so this pause limits the scrub to 10 MiB/s. */
    private static final Duration MIN_PAUSE = Duration.ofMillis(50);

    private static final Duration MAX_PAUSE = Duration.ofSeconds(2);

    /** The pause is this multiple of the step's duration, so that the scrub slows down on a busy node. */
    private static final int PAUSE_FACTOR = 9;

    private final Cluster cluster;
    private final StoreWorker worker;
    private final StoreRpc rpc;
    private final DigestExchange exchange;
    private final Timers timers;
    private final BackgroundTaskHealth monitor;
    private final Counter scrubs;
    private final AtomicBoolean requested = new AtomicBoolean();
    private final AtomicBoolean queued = new AtomicBoolean();
    private final ExecutorService executor = BoundedExecutors.create("scrub-store", 1, 4);

    StoreScrubber(
            Cluster cluster, Store store, StoreWorker worker, StoreRpc rpc, Timers timers, MeterRegistry registry) {
        this.cluster = cluster;
        this.worker = worker;
        this.rpc = rpc;
        this.timers = timers;
        exchange = new DigestExchange(cluster, store, worker);
        monitor = new BackgroundTaskHealth("store-scrub", registry);
        scrubs = registry.counter("store.scrubs");
        cluster.rpc().register(SCRUB, request -> {
            request();
            return CompletableFuture.completedFuture(new byte[0]);
        });
        cluster.rpc().register(INTACT, request -> {
            StoreHealth health = worker.health();
            if (health.isComplete() && health.problem() != null) {
                request();
            }
            return CompletableFuture.completedFuture(new byte[0]);
        });
    }

    void start() {
        if (!executor.isShutdown()) {
            request();
            timers.after(INTERVAL, this::start);
        }
    }

    /** Schedules a scrub, unless one is about to begin. */
    void request() {
        if (requested.compareAndSet(false, true)) {
            timers.after(START_DELAY, () -> {
                requested.set(false);
                enqueue();
            });
        }
    }

    private void enqueue() {
        LatestStoreWritePosition head = worker.received();
        if (head == null && !executor.isShutdown()) {
            // The node has not applied its log yet. After an outage, that takes until a quorum is back.
            request();
        }
        if (head == null || !isReadable() || !queued.compareAndSet(false, true)) {
            return;
        }
        BoundedExecutors.supply(executor, () -> {
                    queued.set(false);
                    return verify(head.history(), false, new Pacer()); // Each member's own scrub checks its file.
                })
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        scrubs.increment();
                        monitor.succeeded();
                    } else if (!follows(head.history())) {
                        // A join, a leave or a takeover has interrupted the scrub, so it starts again on the new log.
                        request();
                        return;
                    } else if (worker.health().isComplete() && cluster.serving() && !executor.isShutdown()) {
                        // In the other cases, the alarm for the replica's state or the lost quorum explains the
                        // failure.
                        monitor.failed(failure);
                    }
                    if (failure != null || !result.differing().isEmpty()) {
                        timers.after(RETRY_INTERVAL, this::request);
                    }
                });
    }

    private boolean follows(long history) {
        LatestStoreWritePosition head = worker.received();
        return head != null && head.history() == history;
    }

    private boolean isReadable() {
        StoreHealth health = worker.health();
        return health.isComplete() || (health.state() == StoreHealth.State.DAMAGED && health.writable());
    }

    /**
     * Verifies the replica on the caller's thread. Members that may have to repair theirs are asked to scrub it.
     *
     * @param checksPeers see {@link VerificationPass#verify}
     */
    StoreVerification verify(long history, boolean checksPeers, Runnable pause) {
        boolean differedBefore = worker.health().problem() != null;
        StoreVerification result = pass(history, pause).verify(checksPeers);
        // A node that already knows of its difference does not ask, or two such nodes would ask each other forever.
        if (!differedBefore) {
            for (NodeId peer : result.differing()) {
                DigestExchange.await(
                        cluster.rpc().call(peer, SCRUB, new byte[0]).exceptionally(lost -> new byte[0]));
            }
        }
        if (result.differing().isEmpty() && worker.health().problem() == null) {
            // A member that misses this looks again after its retry interval.
            rpc.peers()
                    .forEach(peer ->
                            cluster.rpc().call(peer, INTACT, new byte[0]).exceptionally(lost -> new byte[0]));
        }
        return result;
    }

    VerificationPass pass(long history, Runnable pause) {
        return new VerificationPass(cluster, worker, exchange, history, rpc.peers(), pause);
    }

    /** Checks in the background, at full speed, a replica that has copied records from other nodes. */
    CompletionStage<VerificationPass.CopyVerdict> verifyCopy(long history) {
        return BoundedExecutors.supply(executor, () -> pass(history, () -> {}).verifyCopy());
    }

    /** Runs other blocking work on the scrub's thread. */
    CompletionStage<Boolean> inBackground(Runnable work) {
        return BoundedExecutors.supply(executor, () -> {
            work.run();
            return true;
        });
    }

    void close() {
        executor.shutdownNow();
    }

    /** Sleeps between the steps of a scrub. */
    static final class Pacer implements Runnable {
        private long stepStarted = System.nanoTime();

        @Override
        public void run() {
            long pause = PAUSE_FACTOR * (System.nanoTime() - stepStarted);
            try {
                TimeUnit.NANOSECONDS.sleep(Math.max(MIN_PAUSE.toNanos(), Math.min(MAX_PAUSE.toNanos(), pause)));
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                throw new StoreException(StoreException.Reason.UNAVAILABLE, "the node is stopping");
            }
            stepStarted = System.nanoTime();
        }
    }
}
