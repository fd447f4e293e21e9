package org.trestle.cluster.raft;

import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.Indexed;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** The end of the log as it was written, without a gap, so that nobody has to read it from the disk again. On the Raft thread. */
final class RecentEntries {
    private static final int BYTES = 1 << 20;

    /** The signs of life of an idle cluster take five times their bytes. */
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

    /** The log ends with this one now. */
    void truncate(long index) {
        while (!entries.isEmpty() && entries.getLast().index() > index) {
            bytes -= entries.removeLast().size();
        }
    }

    /** Null when it is not among them. */
    @Nullable
    Indexed<RaftLogEntry> get(long index) {
        Indexed<RaftLogEntry> last = entries.peekLast();
        if (last == null || index > last.index() || index <= last.index() - entries.size()) {
            return null;
        }
        if (index == last.index()) {
            return last;
        }
        // Who reads them follows the end closely.
        var newestFirst = entries.descendingIterator();
        Indexed<RaftLogEntry> found = newestFirst.next();
        while (found.index() > index) {
            found = newestFirst.next();
        }
        return found;
    }
}
