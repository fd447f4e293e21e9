package org.trestle.store.postgres;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Tables;
import org.trestle.store.StoreException;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreLimits;
import org.trestle.store.sqlite.OperationBatch;

/**
 * Copies archive records from this node's SQLite store to PostgreSQL, and enforces the retention and quotas for the
 * archives in PostgreSQL. Its methods block. Thread-safe.
 */
final class ArchiveShipper {
    private static final int BATCH_BYTES = 512 << 10;
    private static final int RECORDS_PER_DELETION = 2_000;

    private final ReplicatedStore store;
    private final Tables tables;

    ArchiveShipper(ReplicatedStore store, Tables tables) {
        this.store = store;
        this.tables = tables;
    }

    static <T> T await(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().get(1, TimeUnit.MINUTES);
        } catch (ExecutionException | TimeoutException failure) {
            throw new StoreException(StoreException.Reason.UNAVAILABLE, FailureCauses.describe(failure));
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new StoreException(StoreException.Reason.UNAVAILABLE, "this node is stopping");
        }
    }

    /**
     * Returns the sequence number of the last store operation that was copied to PostgreSQL. Throws if the database
     * belongs to another cluster, or lacks records that the nodes have already evicted.
     */
    long shipped(SqlSession sql, LatestStoreWritePosition head, boolean lock) throws SQLException {
        // Read the eviction horizon before the database's progress. In the opposite order, a concurrent eviction could
        // move the horizon past the progress, and the database would wrongly appear to have lost records.
        ArchiveEvictionWatermark horizon = ArchiveEvictionWatermark.of(tables);
        ShippingProgress progress = ShippingProgress.read(sql, lock);
        String conflict = progress.conflict(head, horizon);
        if (conflict != null) {
            throw new SQLException(conflict);
        }
        return progress.shipped();
    }

    /**
     * Copies the next batch of store operations to PostgreSQL, and returns the sequence number of the last operation
     * there. Any node may call this at any time. Throws {@link StoreException} if this node's replica of the store is
     * incomplete.
     *
     * @param timeout the timeout for each deletion, which may remove a whole archive
     */
    long shipBatch(PostgresDatabase database, LatestStoreWritePosition head, Duration timeout) throws SQLException {
        return database.transaction(sql -> {
            // Set timeouts so that PostgreSQL aborts the transaction of a paused node, which would otherwise hold the
            // row lock indefinitely.
            sql.update("SET LOCAL idle_in_transaction_session_timeout = '30s'; SET LOCAL lock_timeout = '5s'");
            long shipped = shipped(sql, head, true);
            if (shipped >= head.sequence()) {
                return shipped;
            }
            OperationBatch batch = await(store.locally(
                    copy -> copy.completeEngine().scan(shipped, head.sequence(), BATCH_BYTES),
                    new OperationBatch(List.of(), shipped, 0, 0)));
            if (batch.through() < head.sequence()) {
                // A backlog is read from old pages. A record that they have lost would later be evicted from all nodes.
                store.requireIntact(head, shipped, batch.through());
            }
            new PostgresWriter(sql, new RecordIds(head.seed()), timeout).apply(batch.operations());
            ShippingProgress.write(sql, head, batch.through());
            return batch.through();
        });
    }

    /**
     * Finds records in PostgreSQL that exceed the retention period or their archive's quota, and commits deletions for
     * them through the Raft log. Returns whether there were any.
     */
    boolean enforceLimits(PostgresDatabase database) throws SQLException {
        Instant now = store.expiryTime();
        StoreLimits limits = store.limits();
        long before = limits.retentionStart(now);
        List<StoreOperation> deletions = database.transaction(
                sql -> PostgresWriter.overdueDeletions(sql, before, limits.archiveBytes(), RECORDS_PER_DELETION));
        if (!deletions.isEmpty()) {
            StoreWrite write = store.write();
            deletions.forEach(write::add);
            await(write.commit());
        }
        return !deletions.isEmpty();
    }

    /**
     * Makes all nodes remove one batch of old records from their disks, and returns whether there were any. Only
     * records older than {@code before} with sequence numbers up to {@code through} are removed. PostgreSQL must
     * already hold all of them.
     */
    boolean evict(PostgresSettings settings, long before, long through) {
        // Read the eviction horizon (the replicated row that records how far records were evicted) before checking the
        // settings. If an operator configures another database after the check, that also rewrites this row, so the
        // conditional commit below fails and nothing is evicted.
        ArchiveEvictionWatermark horizon = ArchiveEvictionWatermark.of(tables);
        StoreOperation.Evict eviction = await(store.locally(
                        copy -> copy.completeEngine()
                                .deletionPlanner()
                                .nextEviction(before, through, RECORDS_PER_DELETION),
                        Optional.<StoreOperation.Evict>empty()))
                .orElse(null);
        if (eviction == null || !settings.equals(PostgresSettings.of(tables))) {
            return false;
        }
        Change raise = horizon.replace(
                        Change.of(),
                        Math.max(horizon.time(), eviction.before()),
                        Math.max(horizon.sequence(), eviction.through()))
                .build();
        if (await(tables.commit(raise)).applied()) {
            // Evict the records only after every node has applied the new eviction horizon, which tells it that old
            // records may exist only in PostgreSQL. A node that has not applied it could forward a query to a node that
            // has already evicted records, and mistake the partial answer for a complete one.
            await(tables.awaitAppliedEverywhere(Tables.ALL_SLOW_MEMBERS));
            await(store.write().add(eviction).commit());
        }
        return true;
    }
}
