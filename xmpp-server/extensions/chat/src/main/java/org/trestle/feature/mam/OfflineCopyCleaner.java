package org.trestle.feature.mam;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.trestle.base.budget.Principal;
import org.trestle.base.error.FailureCauses;
import org.trestle.protocol.jid.BareJid;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.Store;
import org.trestle.store.StoreException;
import org.trestle.store.StoreRequester;
import org.trestle.xmpp.feature.ArchivedOfflineMessageSink;
import org.trestle.xmpp.feature.MessageStorageHooks;

/**
 * Deletes the offline copies of the messages that a client reads from its archive. A copy is deleted only after a read
 * has shown that the archive still has the message, because the retention or the quota may have removed it. Thread-safe.
 *
 * <p>A query deletes the copies in its page. An unfiltered forward query up to the newest message deletes all copies since its start.
 */
final class OfflineCopyCleaner {
    private final Store store;
    private final MessageStorageHooks storedMessages;

    OfflineCopyCleaner(Store store, MessageStorageHooks storedMessages) {
        this.store = store;
        this.storedMessages = storedMessages;
    }

    /** Pauses the account's offline delivery if it has offline copies. Returns the task that ends the pause. */
    Runnable pauseDelivery(BareJid account) {
        ArchivedOfflineMessageSink copies = storedMessages.offlineCopies();
        return copies == null || (copies.ids(account, Instant.EPOCH).isEmpty() && !copies.hasOverflow(account))
                ? () -> {}
                : copies.pauseDelivery(account);
    }

    /** Deletes the copies of the messages in a page of results. The stage does not fail. */
    CompletionStage<Void> discardPage(BareJid account, ArchivePage page) {
        discard(account, page.records().stream().map(ArchiveRecord::id).collect(Collectors.toSet()));
        ArchivedOfflineMessageSink copies = storedMessages.offlineCopies();
        return copies == null
                ? CompletableFuture.completedFuture(null)
                : copies.discardOverflow(account, page.records());
    }

    /**
     * Deletes the copies that were stored at or after {@code since} and whose messages are in the archive. The stage
     * completes when the deletion has been submitted. It does not fail: if the archive cannot be read, the copies are kept.
     */
    CompletionStage<Void> discardSince(BareJid account, Instant since) {
        ArchivedOfflineMessageSink copies = storedMessages.offlineCopies();
        List<String> ids = copies == null
                ? List.of()
                : copies.ids(account, since).stream()
                        .limit(ArchiveQuery.MAX_RECORDS)
                        .toList();
        return archived(ArchiveIdentifier.messagesOf(account.toString()), ids)
                .exceptionally(unreadable -> List.of())
                .thenAccept(found -> discard(account, Set.copyOf(found)))
                .thenCompose(done -> copies == null
                        ? CompletableFuture.completedFuture(null)
                        : copies.discardOverflow(account, since));
    }

    /**
     * Returns those of the IDs that the archive has. One query is enough if it has them all. A query fails without saying
     * which ID is missing, so the two halves of the list are then checked one after the other.
     */
    private CompletionStage<List<String>> archived(ArchiveIdentifier archive, List<String> ids) {
        if (ids.isEmpty()) {
            return CompletableFuture.completedFuture(ids);
        }
        return store.readFor(
                        StoreRequester.of(Principal.account(archive.owner())),
                        reader -> reader.query(
                                ArchiveQuery.of(archive).ids(ids).max(0).build()))
                .thenApply(page -> ids)
                .exceptionallyCompose(failure -> {
                    if (!(FailureCauses.cause(failure) instanceof StoreException refused
                            && refused.reason() == StoreException.Reason.NOT_FOUND)) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    return ids.size() == 1
                            ? CompletableFuture.completedFuture(List.of())
                            : archivedInHalves(archive, ids);
                });
    }

    private CompletionStage<List<String>> archivedInHalves(ArchiveIdentifier archive, List<String> ids) {
        int middle = ids.size() / 2;
        return archived(archive, ids.subList(0, middle))
                .thenCompose(first -> archived(archive, ids.subList(middle, ids.size()))
                        .thenApply(second -> {
                            List<String> both = new ArrayList<>(first);
                            both.addAll(second);
                            return both;
                        }));
    }

    private void discard(BareJid account, Set<String> ids) {
        ArchivedOfflineMessageSink copies = storedMessages.offlineCopies();
        if (copies != null && !ids.isEmpty()) {
            copies.discard(account, (id, time) -> ids.contains(id));
        }
    }
}
