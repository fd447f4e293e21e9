package org.trestle.store.replica;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.NodeRole;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;

/**
 * The store's periodic maintenance. Every node reports whether it has free space, and deletes obsolete files. The
 * leader also enforces the archives' retention period and quota. It commits those deletions through the Raft log, so
 * that all replicas delete the same records.
 */
final class StoreMaintenance {
    /**
     * How long a node keeps the record of each deletion, so that a node that was down can still learn of it when it
     * catches up.
     */
    static final Duration DELETION_RETENTION = Duration.ofDays(30);

    static final Duration INTERVAL = Duration.ofSeconds(5);

    /** Retention and quotas are enforced once in this many maintenance runs. */
    static final int RUNS_PER_EXPIRY = 12;

    private static final int RECORDS_PER_DELETION = 1_000;

    private final ReplicatedStore store;
    private final Cluster cluster;
    private final StoreWorker worker;
    private final StoreDiskSpaceGuard admission;
    private final Timers timers;
    private final BackgroundTaskHealth monitor;
    private volatile long runs;
    private volatile boolean backlog;
    private volatile boolean expiryDue;
    private volatile boolean closed;

    StoreMaintenance(
            ReplicatedStore store,
            Cluster cluster,
            StoreWorker worker,
            StoreDiskSpaceGuard admission,
            Timers timers,
            BackgroundTaskHealth monitor) {
        this.store = store;
        this.cluster = cluster;
        this.worker = worker;
        this.admission = admission;
        this.timers = timers;
        this.monitor = monitor;
    }

    void start() {
        timers.after(INTERVAL, this::run);
    }

    /** Makes the next run enforce the limits, because they have changed. */
    void limitsChanged() {
        expiryDue = true;
    }

    // The non-atomic update of a volatile field is safe, because runs never overlap.
    @SuppressWarnings("NonAtomicVolatileUpdate")
    private void run() {
        if (closed) {
            return;
        }
        LatestStoreWritePosition head = worker.received();
        if (head == null) {
            worker.checkDisk();
        }
        if (head == null || !cluster.serving()) {
            start();
            return;
        }
        boolean expire = backlog || expiryDue || ++runs % RUNS_PER_EXPIRY == 0;
        expiryDue = false;
        backlog = false;
        long started = timers.nanos();
        // Submit an empty task first, so that the free disk space is up to date when it is published to the cluster.
        // The store's thread measures it whenever it runs a task.
        monitor.watch(worker.submit(head.history(), 0, copy -> true)
                        .thenCompose(measured -> admission.publish())
                        .thenCompose(published -> expire ? expire(head) : CompletableFuture.completedFuture(false))
                        .thenCompose(more -> store.dateRepair().step().thenApply(repairing -> more || repairing)))
                .whenComplete((more, failure) -> {
                    // If more deletions are due, run again after a pause as long as this run, so that deletions take at
                    // most half of the store's time.
                    backlog = failure == null && more;
                    timers.after(backlog ? Duration.ofNanos(timers.nanos() - started) : INTERVAL, this::run);
                });
    }

    /**
     * Enforces the retention period and the archive quota. Completes with true if records were deleted, in which case
     * more may be due.
     */
    private CompletionStage<Boolean> expire(LatestStoreWritePosition head) {
        if (!worker.health().isComplete()) {
            return CompletableFuture.completedFuture(false);
        }
        return expire(head, store.expiryTime());
    }

    private CompletionStage<Boolean> expire(LatestStoreWritePosition head, Instant now) {
        StoreLimits limits = admission.limits();
        long before = limits.retentionStart(now);
        boolean leads = cluster.status().role() == NodeRole.LEADER;
        return worker.submit(head.history(), 0, copy -> {
                    copy.deleteObsolete(
                            now, store.tier().needsDeletions() ? Instant.EPOCH : now.minus(DELETION_RETENTION));
                    return leads
                            ? copy.completeEngine()
                                    .deletionPlanner()
                                    .overdueDeletions(before, limits.archiveBytes(), RECORDS_PER_DELETION)
                            : List.<StoreOperation>of();
                })
                .thenCompose(deletions -> {
                    if (deletions.isEmpty()) {
                        return CompletableFuture.completedFuture(false);
                    }
                    StoreWrite write = store.write();
                    deletions.forEach(write::add);
                    return write.commit().thenApply(outcome -> true);
                });
    }

    void close() {
        closed = true;
    }
}
