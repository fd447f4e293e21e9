package org.trestle.feature.upload.links;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.store.CommittedStoreOperation;
import org.trestle.store.Store;
import org.trestle.store.StoreListener;
import org.trestle.store.StoreOperation;

/**
 * Remembers the latest store operations that add a link or delete something. The leader therefore need not read ordinary messages
 * from the store again, and learns of a message that was deleted before it was indexed. Every node keeps a journal, because any
 * can become the leader. The store supplies what a full journal has dropped. Thread-safe.
 */
final class LinkJournal implements StoreListener {
    private static final int MAX_BYTES = 2 << 20;
    private static final int ENTRY_OVERHEAD_BYTES = 256;
    private static final int MAX_BATCH_OPERATIONS = 1_000;
    private static final long NOTHING = Long.MAX_VALUE;

    /** An operation with its position in the store. */
    record Entry(long sequence, long time, StoreOperation operation) {
        private int bytes() {
            return ENTRY_OVERHEAD_BYTES + content(operation).length;
        }
    }

    /** The operations that concern links, up to a sequence number. */
    record Batch(List<Entry> entries, long through) {}

    private final Object lock = new Object();
    private final Deque<Entry> entries = new ArrayDeque<>();
    private long bytes;

    /** The journal covers the operations after this one. It changes only under the lock. */
    private volatile long after = NOTHING;

    private volatile long through;

    /** Returns what an operation stores. */
    static byte[] content(StoreOperation operation) {
        return switch (operation) {
            case StoreOperation.Append append -> append.payload();
            case StoreOperation.Import imported -> imported.payload();
            case StoreOperation.Replace replace -> replace.payload();
            case StoreOperation.Put put -> put.value();
            case StoreOperation.Remove _,
                    StoreOperation.Trim _,
                    StoreOperation.Expire _,
                    StoreOperation.Evict _,
                    StoreOperation.Delete _,
                    StoreOperation.DeleteOwner _,
                    StoreOperation.Clear _,
                    StoreOperation.Notice _ -> new byte[0];
        };
    }

    /** An expiry is no concern of the index, because files expire by the time of their latest link. */
    static boolean concernsLinks(StoreOperation operation) {
        return switch (operation) {
            case StoreOperation.Append _, StoreOperation.Import _, StoreOperation.Put _ ->
                UploadLinks.isIn(content(operation));
            case StoreOperation.Delete delete -> !delete.owner().equals(Store.LINK_INDEX_OWNER);
            case StoreOperation.Replace _,
                    StoreOperation.Remove _,
                    StoreOperation.Trim _,
                    StoreOperation.DeleteOwner _ -> true;
            case StoreOperation.Expire _, StoreOperation.Evict _, StoreOperation.Clear _, StoreOperation.Notice _ ->
                false;
        };
    }

    @Override
    public void applied(long index, List<CommittedStoreOperation> operations) {
        for (CommittedStoreOperation committed : operations) {
            if (after == NOTHING || committed.sequence() != through + 1) {
                restart(committed.sequence() - 1);
            }
            if (concernsLinks(committed.operation())) {
                add(new Entry(committed.sequence(), committed.time(), committed.operation()));
            }
            through = committed.sequence();
        }
    }

    @Override
    public void skipped() {
        restart(NOTHING);
    }

    private void restart(long last) {
        synchronized (lock) {
            entries.clear();
            bytes = 0;
            after = last;
            through = last == NOTHING ? 0 : last;
        }
    }

    private void add(Entry entry) {
        synchronized (lock) {
            entries.add(entry);
            bytes += entry.bytes();
            while (bytes > MAX_BYTES) {
                dropOldest();
            }
        }
    }

    private void dropOldest() {
        Entry oldest = entries.remove();
        bytes -= oldest.bytes();
        after = oldest.sequence();
    }

    /** Drops the operations that the index covers. */
    void dropThrough(long sequence) {
        synchronized (lock) {
            while (!entries.isEmpty() && entries.getFirst().sequence() <= sequence) {
                dropOldest();
            }
        }
    }

    /** Returns the last operation that only the store can supply, which may be in the future. */
    long start() {
        return after;
    }

    /** Returns a test for the files that an operation after {@code sequence} links, or may link because it has been dropped. */
    Predicate<String> mayLinkAfter(long sequence) {
        List<Entry> later;
        synchronized (lock) {
            if (sequence < after && after != NOTHING) {
                return file -> true;
            }
            later = entries.stream()
                    .filter(entry -> entry.sequence() > sequence)
                    .toList();
        }
        return later.stream()
                .flatMap(entry -> UploadLinks.in(content(entry.operation())).stream())
                .collect(Collectors.toSet())::contains;
    }

    /** Returns the next operations after {@code sequence}, or null if the journal does not reach back that far. */
    @Nullable
    Batch after(long sequence) {
        synchronized (lock) {
            if (sequence < after) {
                return null;
            }
            long last = Math.max(sequence, through);
            List<Entry> next = entries.stream()
                    .filter(entry -> entry.sequence() > sequence && entry.sequence() <= last)
                    .limit(MAX_BATCH_OPERATIONS)
                    .toList();
            return new Batch(
                    next,
                    next.size() < MAX_BATCH_OPERATIONS ? last : next.getLast().sequence());
        }
    }
}
