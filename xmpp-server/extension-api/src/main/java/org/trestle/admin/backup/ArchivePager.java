package org.trestle.admin.backup;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.Store;
import org.trestle.store.StoreException;

/**
 * Reads a whole archive in order for a backup or an export, also while records are being deleted from it. The store reads each page while
 * the caller handles the previous one.
 */
public final class ArchivePager {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Store store;
    private final ArchiveIdentifier archive;

    /** Null after the last page. */
    private @Nullable CompletionStage<ArchivePage> pending;

    /** Requests the first page. */
    public ArchivePager(Store store, ArchiveIdentifier archive) {
        this.store = store;
        this.archive = archive;
        pending = store.query(query().build());
    }

    /** Waits for the next records, and returns none at the end. */
    public List<ArchiveRecord> next() throws ConsoleException {
        if (pending == null) {
            return List.of();
        }
        ArchivePage page = Await.done(pending, TIMEOUT);
        pending = page.complete() ? null : pageAfter(page.records().getLast());
        return page.records();
    }

    private ArchiveQuery.Builder query() {
        return ArchiveQuery.of(archive).max(ArchiveQuery.MAX_RECORDS);
    }

    /**
     * The ID of a deleted record cannot be used for paging, so the page then starts at that record's time. Records with that time may appear
     * twice, which is harmless, because a restore or an import stores each ID once.
     */
    private CompletionStage<ArchivePage> pageAfter(ArchiveRecord last) {
        return store.query(query().pageAfter(last.id()).build())
                .exceptionallyCompose(failure -> FailureCauses.cause(failure) instanceof StoreException known
                                && known.reason() == StoreException.Reason.NOT_FOUND
                        ? store.query(query().start(last.time()).build())
                        : CompletableFuture.failedFuture(failure));
    }
}
