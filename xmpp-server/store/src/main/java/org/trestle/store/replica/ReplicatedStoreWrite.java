package org.trestle.store.replica;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.cluster.api.Tables;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.KeyValueRecord;
import org.trestle.store.StoreException;
import org.trestle.store.StoreException.Reason;
import org.trestle.store.StoreOperation;
import org.trestle.store.StoreWrite;
import org.trestle.store.codec.OperationCodec;

/** A {@link StoreWrite} whose operations are encoded into a single Raft log entry. */
final class ReplicatedStoreWrite implements StoreWrite {
    private static final byte[] EMPTY = new byte[0];

    /** The bytes that a record is charged against a daily limit in addition to its encoded size. */
    private static final int RECORD_OVERHEAD_BYTES = 128;

    private final ReplicatedStore store;
    private final List<StoreOperation> operations = new ArrayList<>(2);
    private final List<KeyValueQueryResult> pages = new ArrayList<>();
    private @Nullable Principal sender;
    private boolean restoring;

    ReplicatedStoreWrite(ReplicatedStore store) {
        this.store = store;
    }

    /** See {@link ReplicatedStore#restoreWrite}. */
    StoreWrite restoring() {
        restoring = true;
        return this;
    }

    @Override
    public StoreWrite add(StoreOperation operation) {
        operations.add(operation);
        return this;
    }

    @Override
    public StoreWrite ifUnchanged(KeyValueQueryResult page) {
        pages.add(page);
        return this;
    }

    @Override
    public StoreWrite sentBy(Principal principal) {
        sender = principal;
        return this;
    }

    @Override
    public void addTo(Change.Builder change) {
        List<byte[]> records = new ArrayList<>(operations.size());
        Map<String, Long> versions = new TreeMap<>();
        long bytes = 0;
        long deletionBytes = 0;
        int messageBytes = 0;
        boolean puts = false;
        for (StoreOperation operation : operations) {
            byte[] record = OperationCodec.encode(operation);
            records.add(record);
            bytes += record.length + Integer.BYTES;
            switch (operation) {
                case StoreOperation.Append _, StoreOperation.Import _ -> {
                    // One message may be written as two records, for its sender and its recipient. It counts once.
                    messageBytes = Math.max(messageBytes, record.length + RECORD_OVERHEAD_BYTES);
                }
                case StoreOperation.Put put -> {
                    puts = true;
                    versions.put(OptimisticLockVersions.key(put.owner()), Change.ANY);
                }
                case StoreOperation.Delete delete -> {
                    deletionBytes += record.length + RECORD_OVERHEAD_BYTES;
                    versions.put(OptimisticLockVersions.key(delete.owner()), Change.ANY);
                }
                case StoreOperation.DeleteOwner delete ->
                    versions.put(OptimisticLockVersions.key(delete.owner()), Change.ANY);
                case StoreOperation.Replace _,
                        StoreOperation.Remove _,
                        StoreOperation.Trim _,
                        StoreOperation.Expire _,
                        StoreOperation.Evict _,
                        StoreOperation.Clear _,
                        StoreOperation.Notice _ -> {}
            }
        }
        if (bytes > MAX_BYTES || records.size() > MAX_OPERATIONS) {
            throw store.refused(
                    Reason.QUOTA,
                    "one write can hold at most " + (MAX_BYTES >> 10) + " KiB and " + MAX_OPERATIONS + " records");
        }
        boolean grows = false;
        for (KeyValueQueryResult page : pages) {
            grows |= checkQuota(page);
            // Two pages may depend on the same version row but have been read at different versions. Make the write
            // conditional on the older version. The commit then fails, which is correct because the older page is
            // stale.
            versions.merge(
                    OptimisticLockVersions.key(page.owner()),
                    page.version(),
                    (a, b) -> a == Change.ANY ? b : Math.min(a, b));
        }
        if ((messageBytes > 0 || puts) && !(restoring ? store.limits().hasDiskSpace(store.health()) : store.admits())) {
            throw store.refused(Reason.FULL, "the server's storage is full");
        }
        long now = store.now();
        if (sender != null) {
            store.quotas().chargeMessage(sender, messageBytes);
        }
        if (!pages.isEmpty()) {
            store.quotas().chargeDeletions(pages.get(0).owner(), deletionBytes, grows || (puts && deletionBytes > 0));
        }
        versions.forEach((key, expected) -> change.put(LatestStoreWritePosition.TABLE, key, EMPTY, expected));
        records.forEach(record -> change.record(record, now));
    }

    /**
     * Returns whether this write increases the size of the key-value records of the page's owner. Throws
     * {@link StoreException} if the increase would exceed the owner's quota.
     */
    private boolean checkQuota(KeyValueQueryResult page) {
        Map<String, Long> costs = new HashMap<>();
        for (KeyValueQueryResult each : pages) {
            if (each.owner().equals(page.owner())) {
                each.records()
                        .forEach(record -> costs.put(record.key(), KeyValueRecord.cost(record.key(), record.size())));
            }
        }
        long before = sum(costs);
        for (StoreOperation operation : operations) {
            if (operation instanceof StoreOperation.Put put && put.owner().equals(page.owner())) {
                costs.put(put.key(), KeyValueRecord.cost(put.key(), put.value().length));
            } else if (operation instanceof StoreOperation.Delete delete
                    && delete.owner().equals(page.owner())) {
                if (delete.prefix()) {
                    costs.keySet().removeIf(key -> key.startsWith(delete.key()));
                } else {
                    costs.remove(delete.key());
                }
            }
        }
        long growth = sum(costs) - before;
        long quota = store.limits().keyedBytes();
        if (growth > 0 && page.ownerBytes() + growth > quota) {
            throw store.refused(
                    Reason.QUOTA,
                    "the data stored for " + page.owner() + " would take more than "
                            + ReplicatedStateMemoryUsage.mebibytes(quota));
        }
        return growth > 0;
    }

    private static long sum(Map<String, Long> costs) {
        return costs.values().stream().mapToLong(Long::longValue).sum();
    }

    @Override
    public CompletionStage<Tables.Outcome> commit() {
        try {
            return store.tables().commit(toChange());
        } catch (StoreException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }
}
