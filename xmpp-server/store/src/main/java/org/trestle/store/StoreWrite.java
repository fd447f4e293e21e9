package org.trestle.store;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.base.budget.Principal;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;

/**
 * Collects store operations that take effect atomically and in order, together with the replicated table writes of one
 * {@link Change}. Add the operations to the change with {@link #addTo}, and then commit the change; for a client's
 * stanza, commit it with {@code ResumptionHooks.commit}. Not thread-safe.
 */
public interface StoreWrite {
    /**
     * The maximum encoded size of the operations of one write. It leaves room for table writes in the same Raft log
     * entry.
     */
    int MAX_BYTES = 480 << 10;

    int MAX_OPERATIONS = 10_000;

    StoreWrite add(StoreOperation operation);

    /**
     * Makes this write conditional: it is applied only if the owner's key-value records have not changed since
     * {@code page} was read. Otherwise, the caller must read again and retry. Call this method for every page on which
     * the write is based.
     *
     * <p>A conditional write is also checked against the owner's quota. Records in these pages that the write replaces
     * or deletes count as freed space. Its deletions count towards the owner's daily limit.
     */
    StoreWrite ifUnchanged(KeyValueQueryResult page);

    /**
     * Charges the message that this write archives to the principal that sent it. The write is refused if the principal
     * has reached its daily limit, or if the remaining space is reserved for accounts.
     */
    StoreWrite sentBy(Principal principal);

    /**
     * Adds this write's operations to a change. Several writes may be added to one change, but at most one of them may
     * modify key-value records or delete an owner's data.
     *
     * @throws StoreException if the write exceeds a quota or limit, or the store is not available; the change is then
     *     unmodified. Deletions and {@link StoreOperation.Notice} operations are never refused for lack of space
     */
    void addTo(Change.Builder change);

    /** Commits this write alone. Fails with the exceptions of {@link #addTo} and of {@link Tables#commit}. */
    CompletionStage<Tables.Outcome> commit();

    /** Returns a new {@link Change} that contains only this write's operations; see {@link #addTo}. */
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

    default StoreWrite replace(ArchiveIdentifier archive, String id, byte[] payload) {
        return add(new StoreOperation.Replace(archive, id, payload));
    }

    default StoreWrite remove(ArchiveIdentifier archive, String id) {
        return add(new StoreOperation.Remove(archive, id));
    }

    /** Removes the records of an archive whose time is at most {@code time}; all of them for {@link Long#MAX_VALUE}. */
    default StoreWrite trim(ArchiveIdentifier archive, long time) {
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
