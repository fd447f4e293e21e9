package org.trestle.store.replica;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.RecordHead;
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.cluster.time.Timers;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;

/**
 * The store's periodic work. Every node reports whether it has room and deletes what is obsolete. The leader also enforces
 * the retention and the quota of archives, with operations in the log, so that all copies lose the same records.
 */
final class StoreMaintenance {
    /** How long deletions are remembered for absent nodes. */
    static final Duration DELETION_RETENTION = Duration.ofDays(30);

    static final Duration INTERVAL = Duration.ofSeconds(5);

    /** Retention and quotas are enforced in every run with this multiple. */
    static final int RUNS_PER_EXPIRY = 12;

    private static final int RECORDS_PER_DELETION = 1_000;

    private final ReplicatedStore store;
    private final Cluster cluster;
    private final StoreWorker worker;
    private final StoreAdmission admission;
    private final Timers timers;
    private final TaskMonitor monitor;
    private volatile long runs;
    private volatile boolean backlog;
    private volatile boolean expiryDue;
    private volatile boolean closed;

    StoreMaintenance(
            ReplicatedStore store,
            Cluster cluster,
            StoreWorker worker,
            StoreAdmission admission,
            Timers timers,
            TaskMonitor monitor) {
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

    @SuppressWarnings("NonAtomicVolatileUpdate") // Runs never overlap.
    private void run() {
        if (closed) {
            return;
        }
        RecordHead head = worker.received();
        if (head == null) {
            worker.checkDisk();
        }
        if (head == null || !cluster.serving() || !store.isAvailable()) {
            start();
            return;
        }
        boolean expire = backlog || expiryDue || ++runs % RUNS_PER_EXPIRY == 0;
        expiryDue = false;
        backlog = false;
        long started = timers.nanos();
        // Any task makes the store's thread measure the free space again.
        monitor.watch(worker.submit(head.history(), 0, copy -> true)
                        .thenCompose(measured -> admission.publish())
                        .thenCompose(published -> expire ? expire(head) : CompletableFuture.completedFuture(false)))
                .whenComplete((more, failure) -> {
                    // While there is a backlog, deletions take at most half of the store's time.
                    backlog = failure == null && more;
                    timers.after(backlog ? Duration.ofNanos(timers.nanos() - started) : INTERVAL, this::run);
                });
    }

    /** Completes with true if records were deleted, in which case more may be due. */
    private CompletionStage<Boolean> expire(RecordHead head) {
        if (!worker.health().isComplete()) {
            return CompletableFuture.completedFuture(false);
        }
        Instant now = timers.now();
        StoreLimits limits = admission.limits();
        long before = store.retentionStart(limits);
        boolean leads = cluster.status().role() == NodeRole.LEADER;
        return worker.submit(head.history(), 0, copy -> {
                    copy.deleteObsolete(
                            now, store.tier().needsDeletions() ? Instant.EPOCH : now.minus(DELETION_RETENTION));
                    return leads
                            ? copy.completeEngine()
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
