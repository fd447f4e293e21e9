package org.trestle.store.replica;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.sqlite.StorageUsageTotals;

/**
 * An external database for archives, which keeps the old records that the nodes have evicted from their own disks.
 * Thread-safe.
 */
public interface ExternalArchiveStorage {
    /**
     * Answers an archive query from the nodes' own stores if they have the requested records, and otherwise from the
     * external database.
     */
    CompletionStage<ArchivePage> query(ArchiveQuery query, Function<ArchiveQuery, CompletionStage<ArchivePage>> local);

    /**
     * Returns whether some deletions may not have been copied to the external database yet. While this is true, the
     * nodes must not purge old entries from their list of past deletions.
     */
    boolean needsDeletions();

    /** Returns the highest sequence number of a record that may exist only in the external database, or 0. */
    long evictedThrough();

    /**
     * Lists up to {@code max} archives whose names sort after {@code after}.
     *
     * @param local the same list according to the nodes' own stores; it is returned as is if no records have been
     *     evicted to the external database
     */
    CompletionStage<List<ArchiveIdentifier>> archivesAfter(
            ArchiveIdentifier after, int max, List<ArchiveIdentifier> local);

    /**
     * Returns the amount of data of one owner, or of all owners if {@code owner} is null.
     *
     * @param local the totals according to the nodes' own stores; they are returned as is if no records have been
     *     evicted to the external database
     */
    CompletionStage<StorageUsageTotals> totals(@Nullable String owner, StorageUsageTotals local);

    /**
     * Returns what would be deleted if records expired before the time {@code before}, and archives had this quota.
     *
     * @param local the result according to the nodes' own stores; it is returned as is if no records have been evicted
     *     to the external database
     */
    CompletionStage<LimitExcess> excess(long before, long maxArchiveBytes, LimitExcess local);

    /** The implementation for a cluster without an external database. All records stay on the nodes. */
    ExternalArchiveStorage NONE = new ExternalArchiveStorage() {
        @Override
        public CompletionStage<ArchivePage> query(
                ArchiveQuery query, Function<ArchiveQuery, CompletionStage<ArchivePage>> local) {
            return local.apply(query);
        }

        @Override
        public CompletionStage<LimitExcess> excess(long before, long maxArchiveBytes, LimitExcess local) {
            return CompletableFuture.completedFuture(local);
        }

        @Override
        public long evictedThrough() {
            return 0;
        }

        @Override
        public boolean needsDeletions() {
            return false;
        }

        @Override
        public CompletionStage<List<ArchiveIdentifier>> archivesAfter(
                ArchiveIdentifier after, int max, List<ArchiveIdentifier> local) {
            return CompletableFuture.completedFuture(local);
        }

        @Override
        public CompletionStage<StorageUsageTotals> totals(@Nullable String owner, StorageUsageTotals local) {
            return CompletableFuture.completedFuture(local);
        }
    };
}
