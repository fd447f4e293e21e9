package org.trestle.feature.upload.catalog;

import com.google.common.collect.Lists;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.session.Sessions;

/**
 * Takes the uploads of deleted accounts away from their names. Slots are deleted. Files stay, because the archives of others may
 * link them, also in encrypted messages. Thread-safe.
 */
public final class DeletedAccountUploads implements DeletedAccountTombstones.Cleaner {
    private static final int BATCH_ROWS = 100;

    private final Tables tables;

    public DeletedAccountUploads(Tables tables) {
        this.tables = tables;
    }

    /** Returns whether an uploader is an account that has been deleted. Without any account in the tables, they may be stored elsewhere. */
    public boolean isDeleted(String uploader) {
        return uploader.contains("@")
                && tables.get(Sessions.ACCOUNTS, uploader) == null
                && (tables.size(Sessions.ACCOUNTS) > 0 || tables.get(DeletedAccountTombstones.TABLE, uploader) != null);
    }

    @Override
    public CompletionStage<Void> clean(Collection<String> names, Predicate<String> deleted) {
        List<UploadRecord> owned = names.stream()
                .filter(name -> name.contains("@") && deleted.test(name) && tables.get(Sessions.ACCOUNTS, name) == null)
                .distinct()
                .flatMap(name -> tables.rows(UploadStore.TABLE, name + "/").stream())
                .flatMap(row -> Stream.ofNullable(UploadStore.decode(row)))
                .filter(upload -> upload.usage().isOwned())
                .toList();
        CompletionStage<?> done = CompletableFuture.completedFuture(null);
        for (List<UploadRecord> batch : Lists.partition(owned, BATCH_ROWS)) {
            done = done.thenCompose(previous -> tables.commit(disown(batch)));
        }
        // The next round finds the records of the batches that had a conflict.
        return owned.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : done.thenCompose(last -> clean(names, deleted));
    }

    private Change disown(List<UploadRecord> uploads) {
        LatestStoreWritePosition head =
                LatestStoreWritePosition.of(tables.get(LatestStoreWritePosition.TABLE, LatestStoreWritePosition.KEY));
        Change.Builder change = Change.of();
        // A rollback may bring the account back meanwhile.
        uploads.stream()
                .map(UploadRecord::account)
                .distinct()
                .forEach(account -> change.delete(Sessions.ACCOUNTS, account, Change.ABSENT));
        for (UploadRecord upload : uploads) {
            if (upload.stored() == null) {
                UploadStore.delete(change, upload);
            } else {
                UploadStore.put(change, upload.with(upload.usage().withOwnedThrough(head == null ? 0 : head.time())));
            }
        }
        return change.build();
    }

    /**
     * Returns the row of a file whose account a rollback brings back. The owner is the saved one, but the content may have moved
     * since the backup.
     */
    public static Row withSavedOwner(Row current, Row saved) {
        UploadRecord now = UploadStore.decode(current);
        UploadRecord before = UploadStore.decode(saved);
        if (now == null || before == null) {
            return saved;
        }
        UploadUsage usage = now.usage().withOwnedThrough(before.usage().ownedThrough());
        return new Row(current.table(), current.key(), now.with(usage).encode(), current.version());
    }
}
