package org.trestle.feature.offline;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.Principal;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.Store;
import org.trestle.store.StoreException;
import org.trestle.store.StoreRequester;
import org.trestle.store.StoreWrite;

/**
 * Keeps the offline copies of archived messages on disk when the {@link OfflineStore} has no room for them. They are in a
 * second archive of the account, under their archive IDs, so the archive's quota and retention limit them too.
 *
 * <p>A marker row tells a login without a disk read that the account has such copies. Every addition rewrites it, so an
 * unchanged version shows that a reader has seen them all. Thread-safe.
 */
final class OfflineOverflowStore {
    static final String MARKERS = Accounts.DATA_TABLE_PREFIX + "offline-overflow";

    /** A client confirms each page before it gets the next one. */
    private static final int PAGE_MESSAGES = 200;

    /**
     * The oldest copies of an account.
     *
     * @param isLast whether the account had no others
     * @param markerVersion the version of the marker before the read
     */
    record Page(List<ArchiveRecord> records, boolean isLast, long markerVersion) {}

    private final Tables tables;
    private final Store store;

    OfflineOverflowStore(Tables tables, Store store) {
        this.tables = tables;
        this.store = store;
    }

    private static ArchiveIdentifier archive(String account) {
        return new ArchiveIdentifier(account, ArchiveIdentifier.OFFLINE);
    }

    boolean isEmpty(String account) {
        return tables.get(MARKERS, account) == null;
    }

    /** Calls {@code added} with the account of each new copy, on the thread that applies the log. */
    ListenerRegistration watch(Consumer<String> added) {
        return tables.watch(MARKERS, (before, after) -> {
            if (after != null) {
                added.accept(after.key());
            }
        });
    }

    /** @throws StoreException if the store is full */
    void addTo(Change.Builder change, String account, String id, OfflineMessage copy) {
        ArchiveEntry entry =
                new ArchiveEntry(archive(account), String.valueOf(copy.message().from()));
        store.write().importRecord(entry, id, Long.MAX_VALUE, copy.encode()).addTo(change);
        change.put(MARKERS, account, new byte[0]);
    }

    CompletionStage<Tables.Outcome> add(String account, String id, OfflineMessage copy) {
        Change.Builder change = Change.of();
        try {
            addTo(change, account, id, copy);
        } catch (StoreException refused) {
            return CompletableFuture.failedFuture(refused);
        }
        return tables.awaitOutcome(tables.commit(change.build()));
    }

    CompletionStage<Page> oldest(String account) {
        long version = markerVersion(account);
        return read(ArchiveQuery.of(archive(account)).max(PAGE_MESSAGES))
                .thenApply(page -> new Page(page.records(), page.complete(), version));
    }

    /** Deletes the copies that a client has confirmed, and the marker if no others are left. */
    CompletionStage<?> remove(String account, Page page) {
        CompletionStage<?> removed = remove(account, page.records());
        return page.isLast()
                ? removed.thenCompose(done -> tables.commit(Change.of()
                        .delete(MARKERS, account, page.markerVersion())
                        .build()))
                : removed;
    }

    private CompletionStage<?> remove(String account, List<ArchiveRecord> records) {
        StoreWrite write = store.write();
        records.forEach(record -> write.remove(archive(account), record.id()));
        return records.isEmpty() ? CompletableFuture.completedFuture(null) : write.commit();
    }

    /** Deletes the copies of these records of the account's message archive, which are in their order. */
    CompletionStage<?> discard(String account, List<ArchiveRecord> read) {
        if (read.isEmpty() || isEmpty(account)) {
            return CompletableFuture.completedFuture(null);
        }
        Set<String> ids = read.stream().map(ArchiveRecord::id).collect(Collectors.toSet());
        return read(ArchiveQuery.of(archive(account)).start(read.get(0).time()).max(ArchiveQuery.MAX_RECORDS))
                .thenCompose(page -> remove(
                        account,
                        page.records().stream()
                                .filter(each -> ids.contains(each.id()))
                                .toList()));
    }

    /**
     * Deletes all copies if none is older than {@code since}. The stage fails, and nothing is deleted, if the message archive
     * lacks the oldest one. An archive loses its oldest records first, so it otherwise has them all.
     */
    CompletionStage<?> discardAll(String account, Instant since) {
        long version = markerVersion(account);
        if (version == Change.ABSENT) {
            return CompletableFuture.completedFuture(null);
        }
        return read(ArchiveQuery.of(archive(account)).max(1)).thenCompose(page -> {
            if (page.records().isEmpty() || page.records().get(0).time() < since.toEpochMilli()) {
                return CompletableFuture.<Tables.Outcome>completedFuture(null);
            }
            Change.Builder change = Change.of().delete(MARKERS, account, version);
            store.write().trim(archive(account), Long.MAX_VALUE).addTo(change);
            return read(ArchiveQuery.of(ArchiveIdentifier.messagesOf(account))
                            .ids(List.of(page.records().get(0).id()))
                            .max(0))
                    .thenCompose(archived -> tables.commit(change.build()));
        });
    }

    /** Deletes the copies that were in flight while their account was deleted. */
    CompletionStage<Tables.Outcome> clear(String account) {
        Change.Builder change = Change.of().delete(MARKERS, account);
        store.write().trim(archive(account), Long.MAX_VALUE).addTo(change);
        return tables.commit(change.build());
    }

    private long markerVersion(String account) {
        Row marker = tables.get(MARKERS, account);
        return marker == null ? Change.ABSENT : marker.version();
    }

    private CompletionStage<ArchivePage> read(ArchiveQuery.Builder builder) {
        ArchiveQuery query = builder.build();
        return store.readFor(
                StoreRequester.of(Principal.account(query.archive().owner())), reader -> reader.query(query));
    }
}
