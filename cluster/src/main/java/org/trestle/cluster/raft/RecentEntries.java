package org.trestle.cluster.raft;

import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.Indexed;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** Caches the contiguous tail of the log, so that it need not be read from disk. Runs on the Raft thread. */
final class RecentEntries {
    private static final int BYTES = 1 << 20;

    /**
     * The maximum number of cached entries. The limit in bytes alone is not enough, because it counts encoded sizes,
     * and a cached keep-alive entry occupies five times its encoded size on the heap.
     */
    static final int ENTRIES = 1024;

    private final ArrayDeque<Indexed<RaftLogEntry>> entries = new ArrayDeque<>();
    private long bytes;

    void add(Indexed<RaftLogEntry> entry) {
        Indexed<RaftLogEntry> last = entries.peekLast();
        if (last != null && last.index() + 1 != entry.index()) {
            clear();
        }
        entries.add(entry);
        bytes += entry.size();
        while (bytes > BYTES || entries.size() > ENTRIES) {
            bytes -= entries.remove().size();
        }
    }

    void clear() {
        entries.clear();
        bytes = 0;
    }

    /** Removes the entries after {@code index}. */
    void truncate(long index) {
        while (!entries.isEmpty() && entries.getLast().index() > index) {
            bytes -= entries.removeLast().size();
        }
    }

    /** Returns the entry, or null if it is not cached. */
    @Nullable
    Indexed<RaftLogEntry> get(long index) {
        Indexed<RaftLogEntry> last = entries.peekLast();
        if (last == null || index > last.index() || index <= last.index() - entries.size()) {
            return null;
        }
        if (index == last.index()) {
            return last;
        }
        // Search from the newest entry, because readers usually ask for recent entries.
        var newestFirst = entries.descendingIterator();
        Indexed<RaftLogEntry> found = newestFirst.next();
        while (found.index() > index) {
            found = newestFirst.next();
        }
        return found;
    }
}
