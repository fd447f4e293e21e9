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
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Failures;
import org.trestle.cluster.api.RecordHead;
import org.trestle.cluster.api.Tables;
import org.trestle.store.StoreException;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreLimits;
import org.trestle.store.sqlite.OperationBatch;

/** Moves records from this node's copy into the database, and enforces the limits there. Its methods block. Thread-safe. */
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
            throw new StoreException(StoreException.Reason.UNAVAILABLE, Failures.describe(failure));
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new StoreException(StoreException.Reason.UNAVAILABLE, "this node is stopping");
        }
    }

    /** Returns the number of the last operation in the database, after checking that this cluster may use it. */
    long shipped(SqlSession sql, RecordHead head, boolean lock) throws SQLException {
        // The horizon is read first, because it can pass a progress that was read earlier.
        EvictionHorizon horizon = EvictionHorizon.of(tables);
        ShippingProgress progress = ShippingProgress.read(sql, lock);
        String conflict = progress.conflict(head, horizon);
        if (conflict != null) {
            throw new SQLException(conflict);
        }
        return progress.shipped();
    }

    /**
     * Ships the next batch, and returns the number of the last operation in the database. Any node may do this at any time.
     * Throws {@link StoreException} if this node's copy is incomplete.
     *
     * @param timeout applies to each deletion, which may remove a whole archive
     */
    long shipBatch(PostgresDatabase database, RecordHead head, Duration timeout) throws SQLException {
        return database.transaction(sql -> {
            // The server ends the transaction of a node that has frozen, which would otherwise keep the lock.
            sql.update("SET LOCAL idle_in_transaction_session_timeout = '30s'; SET LOCAL lock_timeout = '5s'");
            long shipped = shipped(sql, head, true);
            if (shipped >= head.sequence()) {
                return shipped;
            }
            OperationBatch batch = await(store.locally(
                    copy -> copy.completeEngine().scan(shipped, head.sequence(), BATCH_BYTES),
                    new OperationBatch(List.of(), shipped, 0, 0)));
            new PostgresWriter(sql, new RecordIds(head.seed()), timeout).apply(batch.operations());
            ShippingProgress.write(sql, head, batch.through());
            return batch.through();
        });
    }

    /** Commits deletions for the retention and the quota of the archives in the database, and returns whether any were due. */
    boolean enforceLimits(PostgresDatabase database, Instant now) throws SQLException {
        StoreLimits limits = store.limits();
        long before = limits.retentionDays() == 0
                ? 0
                : now.minus(Duration.ofDays(limits.retentionDays())).toEpochMilli();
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
     * Makes all nodes evict some records that are older than {@code before} and have numbers up to {@code through}, which the
     * database must have. Returns whether there were any.
     */
    boolean evict(PostgresSettings settings, long before, long through) {
        // A change of the settings also rewrites the horizon, so the commit below fails if the database has been
        // replaced.
        EvictionHorizon horizon = EvictionHorizon.of(tables);
        StoreOperation.Evict eviction = await(store.locally(
                        copy -> copy.completeEngine().nextEviction(before, through, RECORDS_PER_DELETION),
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
            // A node that forwards a query must know the new horizon before the answering node lacks the records.
            await(tables.awaitAppliedEverywhere());
            await(store.write().add(eviction).commit());
        }
        return true;
    }
}
