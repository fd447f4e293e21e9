package org.trestle.store;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;

/**
 * Collects operations that take effect atomically and in order, together with the table writes of one {@link Change}.
 * Commit that change like any other; for a client's stanza, use {@code ResumptionHooks.commit}. Not thread-safe.
 */
public interface StoreWrite {
    /** The maximum encoded size of the operations of one write. It leaves room for table writes in one command. */
    int MAX_BYTES = 480 << 10;

    int MAX_OPERATIONS = 10_000;

    StoreWrite add(StoreOperation operation);

    /**
     * Makes the write conditional: it is not applied if the owner's keyed records may have changed since the page was
     * read, and the caller then reads again and retries. This also enforces the owner's quota, to which the records in
     * the page are credited if the write replaces or deletes them. Pass all pages on which the write is based.
     */
    StoreWrite ifUnchanged(KeyedPage page);

    /**
     * Adds the operations to a change. Several writes may be added to one change, if at most one of them concerns keyed
     * records or deletes an owner.
     *
     * @throws StoreException if a quota or limit refuses the write, or the store is not available; the change is then
     *     unmodified. Deletions and notices are never refused for lack of space
     */
    void addTo(Change.Builder change);

    /** Commits this write alone. Fails with the exceptions of {@link #addTo} and of {@link Tables#commit}. */
    CompletionStage<Tables.Outcome> commit();

    /** Returns a change that consists of this write; see {@link #addTo}. */
    default Change toChange() {
        Change.Builder change = Change.of();
        addTo(change);
        return change.build();
    }

    default StoreWrite append(List<ArchiveEntry> entries, byte[] payload) {
        return add(new StoreOperation.Append(entries, payload));
    }

    default StoreWrite importRecord(ArchiveEntry entry, String id, long time, byte[] payload) {
        return add(new StoreOperation.Import(entry, id, time, payload));
    }

    default StoreWrite replace(ArchiveName archive, String id, byte[] payload) {
        return add(new StoreOperation.Replace(archive, id, payload));
    }

    default StoreWrite remove(ArchiveName archive, String id) {
        return add(new StoreOperation.Remove(archive, id));
    }

    /** Removes the records of an archive whose time is at most {@code time}; all of them for {@link Long#MAX_VALUE}. */
    default StoreWrite trim(ArchiveName archive, long time) {
        return add(new StoreOperation.Trim(archive, time, Long.MAX_VALUE));
    }

    default StoreWrite put(String owner, String key, byte[] value) {
        return add(new StoreOperation.Put(owner, key, value));
    }

    default StoreWrite delete(String owner, String key) {
        return add(new StoreOperation.Delete(owner, key, false));
    }

    default StoreWrite deletePrefix(String owner, String prefix) {
        return add(new StoreOperation.Delete(owner, prefix, true));
    }

    default StoreWrite deleteOwner(String owner) {
        return add(new StoreOperation.DeleteOwner(owner));
    }

    default StoreWrite notice(String topic, byte[] payload) {
        return add(new StoreOperation.Notice(topic, payload));
    }
}
