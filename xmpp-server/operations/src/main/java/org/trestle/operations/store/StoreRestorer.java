package org.trestle.operations.store;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;
import org.trestle.store.postgres.PostgresSettings;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.sqlite.SqliteEngine;

/**
 * Writes the records of a backup to the store in batches, and reads each batch back. Records that the store has already
 * are skipped, so a restore can be repeated without undoing what users have changed since. Its methods block.
 */
final class StoreRestorer {
    private static final int MAX_BATCH_BYTES = 256 << 10;
    private static final int MAX_BATCH_OPERATIONS = 1_000;

    /** A batch is written again if records are absent afterwards, because a deletion may have been in flight. */
    private static final int MAX_ATTEMPTS = 3;

    private final Cluster cluster;
    private final ReplicatedStore store;
    private final List<StoreOperation> batch = new ArrayList<>();
    private long batchBytes;
    private boolean hasRecords;

    /** The records of the last batch that are still absent after its write. The store looks for them while the next batch is read. */
    private CompletionStage<List<StoreOperation>> unconfirmed = CompletableFuture.completedFuture(List.of());

    StoreRestorer(Cluster cluster, ReplicatedStore store) {
        this.cluster = cluster;
        this.store = store;
    }

    /** Adds an operation that writes one record for one owner. */
    void add(StoreOperation operation, int encodedBytes) throws ConsoleException {
        boolean isFull = batch.size() >= MAX_BATCH_OPERATIONS || batchBytes + encodedBytes > MAX_BATCH_BYTES;
        if (isFull && !batch.isEmpty() && joined(batch.getLast(), operation) == null) {
            flush();
        }
        batch.add(operation);
        batchBytes += encodedBytes;
        hasRecords = true;
    }

    /** Writes the last batch, and commits this node's file, so that a failure to write it fails the restore. */
    void finish() throws ConsoleException {
        if (hasRecords) {
            flush();
            confirm();
            StoreBackup.await(store.locally(
                    copy -> {
                        copy.commit();
                        return true;
                    },
                    true));
        }
    }

    private void flush() throws ConsoleException {
        CompletionStage<List<StoreOperation>> lookup = absentHere(List.copyOf(batch));
        batch.clear();
        batchBytes = 0;
        confirm();
        List<StoreOperation> absent = StoreBackup.await(lookup);
        if (!absent.isEmpty()) {
            write(absent);
            unconfirmed = absentHere(absent);
        }
    }

    /** Waits until the last batch has been read back, and writes its absent records again. */
    private void confirm() throws ConsoleException {
        for (int attempt = 1; ; attempt++) {
            List<StoreOperation> failed = new ArrayList<>();
            for (StoreOperation operation : StoreBackup.await(unconfirmed)) {
                if (!(operation instanceof StoreOperation.Import record
                        && (hasExpired(record) || isInDatabase(record)))) {
                    failed.add(operation);
                }
            }
            if (failed.isEmpty()) {
                unconfirmed = CompletableFuture.completedFuture(List.of());
                return;
            }
            if (attempt == MAX_ATTEMPTS) {
                throw new ConsoleException(
                        ErrorCategory.BUSY,
                        failed.size()
                                + " records cannot be read after they were restored (\"xmpp store status\" shows the store of each node)");
            }
            write(failed);
            unconfirmed = absentHere(failed);
        }
    }

    private void write(List<StoreOperation> operations) throws ConsoleException {
        StoreWrite write = store.restoreWrite();
        StoreOperation previous = null;
        for (StoreOperation operation : operations) {
            StoreOperation shared = previous == null ? null : joined(previous, operation);
            if (previous != null && shared == null) {
                write.add(previous);
            }
            previous = shared == null ? operation : shared;
        }
        StoreBackup.await(write.add(Objects.requireNonNull(previous)).commit());
    }

    /** Returns one operation for both if they are the two sides of one message between two accounts, and otherwise null. */
    private static @Nullable StoreOperation joined(StoreOperation first, StoreOperation second) {
        return first instanceof StoreOperation.Import one
                        && second instanceof StoreOperation.Import other
                        && one.listings().size() == 1
                        && one.time() == other.time()
                        && !one.entry().archive().equals(other.entry().archive())
                        && isPeer(one.entry(), other.entry())
                        && isPeer(other.entry(), one.entry())
                        && Arrays.equals(one.payload(), other.payload())
                ? one.with(List.of(one.listings().get(0), other.listings().get(0)))
                : null;
    }

    private static boolean isPeer(ArchiveEntry entry, ArchiveEntry other) {
        String owner = other.archive().owner();
        return entry.peer().equals(owner) || entry.peer().startsWith(owner + "/");
    }

    /** Returns the operations whose records this node's copy of the store lacks, and prepares that copy for their write. */
    private CompletionStage<List<StoreOperation>> absentHere(List<StoreOperation> operations) {
        return store.locally(
                copy -> {
                    List<StoreOperation> absent = new ArrayList<>();
                    for (StoreOperation operation : operations) {
                        if (!contains(copy.completeEngine(), operation)) {
                            absent.add(operation);
                        }
                    }
                    if (!absent.isEmpty()) {
                        copy.expectBulkWrites();
                    }
                    return absent;
                },
                operations);
    }

    private static boolean contains(SqliteEngine engine, StoreOperation operation) throws SQLException {
        if (operation instanceof StoreOperation.Put put) {
            return !engine.read(KeyValueQuery.key(put.owner(), put.key()))
                    .records()
                    .isEmpty();
        }
        StoreOperation.Import record = (StoreOperation.Import) operation;
        return engine.contains(record.entry().archive(), record.id());
    }

    private static ArchiveQuery queryFor(StoreOperation.Import record) {
        return ArchiveQuery.of(record.entry().archive())
                .ids(List.of(record.id()))
                .build();
    }

    /** Returns whether the retention period allows the cluster to delete the record at any moment. */
    private boolean hasExpired(StoreOperation.Import record) {
        return record.time() < store.retentionStart(store.limits());
    }

    /** Returns whether the record is in PostgreSQL, to which the nodes move old records soon after they were written. */
    private boolean isInDatabase(StoreOperation.Import record) throws ConsoleException {
        return PostgresSettings.of(cluster.tables()) != null
                && StoreBackup.await(store.query(queryFor(record))
                        .handle((page, failure) ->
                                page != null && !page.records().isEmpty()));
    }
}
