package org.trestle.operations.store;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.Store;
import org.trestle.store.StoreException;

/** Reads a whole archive in order, also while records are being deleted from it. Its methods block. */
final class ArchivePager {
    private final Store store;
    private final ArchiveIdentifier archive;
    private @Nullable ArchiveRecord last;
    private boolean complete;

    ArchivePager(Store store, ArchiveIdentifier archive) {
        this.store = store;
        this.archive = archive;
    }

    /** Returns the next records, or none at the end. */
    List<ArchiveRecord> next() throws ConsoleException {
        if (complete) {
            return List.of();
        }
        ArchiveRecord previous = last;
        ArchiveQuery.Builder query = ArchiveQuery.of(archive).max(ArchiveQuery.MAX_RECORDS);
        ArchivePage page = StoreBackup.await(store.query(
                        query.pageAfter(previous == null ? null : previous.id()).build())
                .exceptionallyCompose(failure ->
                        // If the last record of the previous page has been deleted, its ID cannot be used for paging,
                        // so continue from its timestamp. Records with that timestamp may then appear twice in the
                        // backup. That is harmless, because the restore replaces the first copy with the second.
                        previous != null
                                        && FailureCauses.cause(failure) instanceof StoreException known
                                        && known.reason() == StoreException.Reason.NOT_FOUND
                                ? store.query(query.pageAfter(null)
                                        .start(previous.time())
                                        .build())
                                : CompletableFuture.failedFuture(failure)));
        complete = page.complete();
        if (!page.records().isEmpty()) {
            last = page.records().getLast();
        }
        return page.records();
    }
}
