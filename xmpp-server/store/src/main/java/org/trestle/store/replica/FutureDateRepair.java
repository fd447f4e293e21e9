package org.trestle.store.replica;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StoreTimeRewind;
import org.trestle.cluster.clock.ClusterClock;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;

/**
 * Repairs a store whose time is in the future. The time of records never decreases, so all new records would get that
 * date. A {@link StoreTimeRewind} sets the time back. The leader then imports each record with a later date again, with its
 * ID and the date of the rewind, so that archives keep the order of the log. Thread-safe.
 */
public final class FutureDateRepair {
    private static final Logger LOG = LoggerFactory.getLogger(FutureDateRepair.class);

    private static final int BATCH_BYTES = 64 << 10;

    private final ReplicatedStore store;
    private final Cluster cluster;
    private final Timers timers;

    FutureDateRepair(ReplicatedStore store, Cluster cluster, Timers timers) {
        this.store = store;
        this.cluster = cluster;
        this.timers = timers;
    }

    /** Returns the date that new records get, if it is in the future. Otherwise returns null. */
    public @Nullable Instant futureDate() {
        LatestStoreWritePosition head = store.head();
        Instant now = timers.now();
        // The two times differ while this node is starting, and does not know the cluster time yet.
        boolean isTimeKnown = !timers.recordTime().isBefore(now);
        return head != null
                        && isTimeKnown
                        && head.time() > now.plus(ClusterClock.MAX_STEP).toEpochMilli()
                ? Instant.ofEpochMilli(head.time())
                : null;
    }

    /** Returns whether records may still have dates from before the latest rewind. */
    public boolean isRunning() {
        return rewindRow() != null;
    }

    /** Sets the store's time back to the cluster time. The dates of the records are corrected in the background. */
    public CompletionStage<?> start() {
        LOG.warn("the store's time {} is in the future; messages with a future date get the present one", futureDate());
        Change.Builder change = StoreTimeRewind.request();
        store.write().notice(StoreTimeRewind.KEY, new byte[0]).addTo(change);
        return cluster.tables().commit(change.build());
    }

    /**
     * Does the next step, if there is one, and completes with true if another may be due. The repair starts by itself only
     * if the cluster time has been at the future date and has returned. Otherwise the clocks may be wrong instead.
     */
    CompletionStage<Boolean> step() {
        Instant future = futureDate();
        if (cluster.status().role() != NodeRole.LEADER) {
            return CompletableFuture.completedFuture(false);
        }
        if (future != null && future.isBefore(timers.highestTime().plus(ClusterClock.MAX_STEP))) {
            return start().thenApply(rewound -> true);
        }
        Row row = rewindRow();
        return row == null || !store.health().isComplete() ? CompletableFuture.completedFuture(false) : redate(row);
    }

    private @Nullable Row rewindRow() {
        return cluster.tables().get(LatestStoreWritePosition.TABLE, StoreTimeRewind.KEY);
    }

    /** @param isCurrent false if the records may include some that were deleted, but have not been purged yet */
    private record Batch(List<StoreOperation.Import> records, long readAt, boolean isCurrent) {}

    private CompletionStage<Boolean> redate(Row row) {
        StoreTimeRewind rewind = StoreTimeRewind.of(row);
        return store.locally(
                        copy -> new Batch(
                                copy.completeEngine()
                                        .exporter()
                                        .datedFrom(rewind.time(), rewind.sequence(), BATCH_BYTES),
                                copy.completeEngine().head(),
                                !copy.completeEngine().hasBackgroundWork()),
                        new Batch(List.of(), 0, true))
                .thenCompose(batch -> {
                    if (!batch.isCurrent) {
                        return CompletableFuture.completedFuture(false);
                    }
                    Change.Builder change = Change.of();
                    if (batch.records.isEmpty()) {
                        change.delete(row.table(), row.key(), row.version());
                        return cluster.tables().commit(change.build()).thenApply(finished -> false);
                    }
                    // The records replace themselves, so no limit on the store's size applies.
                    for (StoreOperation.Import record : batch.records) {
                        StoreOperation redated =
                                new StoreOperation.Import(record.listings(), rewind.time() - 1, record.payload());
                        change.record(OperationCodec.encode(redated), store.now());
                    }
                    return cluster.tables()
                            .awaitOutcome(cluster.tables().commit(change.build()))
                            .thenCompose(imported -> repeatDeletions(batch))
                            .thenApply(repeated -> true);
                });
    }

    /** The import has undone the retractions and deletions that were committed after its records were read. */
    private CompletionStage<?> repeatDeletions(Batch batch) {
        return store.locally(
                        copy -> copy.completeEngine().exporter().deletionsAfter(batch.readAt),
                        List.<StoreOperation>of())
                .thenCompose(deletions -> {
                    List<StoreOperation> repeated = new ArrayList<>();
                    for (StoreOperation deletion : deletions) {
                        batch.records.forEach(
                                record -> record.listings().forEach(listing -> repeat(deletion, listing, repeated)));
                    }
                    Change.Builder change = Change.of();
                    repeated.forEach(operation -> change.record(OperationCodec.encode(operation), store.now()));
                    return repeated.isEmpty()
                            ? CompletableFuture.completedFuture(null)
                            : cluster.tables().commit(change.build());
                });
    }

    private static void repeat(StoreOperation deletion, StoreOperation.Listing listing, List<StoreOperation> repeated) {
        StoreOperation.Remove removal =
                new StoreOperation.Remove(listing.entry().archive(), listing.id());
        if (deletion instanceof StoreOperation.Replace replace
                && removal.equals(new StoreOperation.Remove(replace.archive(), replace.id()))) {
            repeated.add(replace);
        } else if (deletion.equals(removal)
                || deletion.equals(
                        new StoreOperation.DeleteOwner(removal.archive().owner()))
                || (deletion instanceof StoreOperation.Trim trim
                        && trim.archive().equals(removal.archive())
                        && trim.time() == Long.MAX_VALUE)) {
            repeated.add(removal);
        }
    }
}
