package org.trestle.cluster.raft;

import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.SegmentedJournal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.trestle.base.io.DurableFiles;

/** Removes entries from the log in an order that leaves a valid log after a crash at any point. Runs on the Raft thread. */
final class LogTruncator {
    private static final int PAGE_BYTES = 4 << 10;

    private final SegmentedJournal<RaftLogEntry> journal;
    private final SegmentSwitcher segments;
    private final LogFlusher flusher;
    private final LogDirectory directory;

    LogTruncator(
            SegmentedJournal<RaftLogEntry> journal,
            SegmentSwitcher segments,
            LogFlusher flusher,
            LogDirectory directory) {
        this.journal = journal;
        this.segments = segments;
        this.flusher = flusher;
        this.directory = directory;
    }

    /** Removes the entries after {@code index} from the disk, so that none of them can reappear behind a new entry. */
    void truncate(long index) throws IOException {
        if (index >= journal.writer().getLastIndex()) {
            return;
        }
        directory.synced().lowerTo(index);
        // Each deletion is flushed before the next change, which would otherwise leave a gap.
        while (journal.segments().size() > 1 && index < segments.current().index()) {
            journal.writer().truncate(segments.current().index() - 1);
            DurableFiles.force(directory.path());
        }
        FileChannel file = flusher.currentChannel();
        long formerEnd = file.position();
        journal.writer().truncate(index);
        erase(file, file.position(), formerEnd); // Atomix erases only as much as its buffer holds.
        flusher.truncated(index);
    }

    /** Replaces the whole log with one entry, whose predecessors are in a snapshot. */
    void replaceAll(long index, RaftLogEntry entry) throws IOException {
        directory.synced().lowerTo(index - 1);
        LogReplacementFile.write(directory.path(), journal.maxSegmentSize(), index, entry);
        segments.restartAt(index);
        journal.writer().append(entry);
        flusher.truncated(index - 1);
        LogReplacementFile.delete(directory.path());
    }

    /** Overwrites a range with zeros, and flushes the file. */
    static void erase(FileChannel file, long from, long to) throws IOException {
        ByteBuffer zeros = ByteBuffer.allocate(PAGE_BYTES);
        for (long at = from; at < to; ) {
            at += file.write(zeros.clear().limit((int) Math.min(PAGE_BYTES, to - at)), at);
        }
        file.force(false);
    }
}
