package org.trestle.cluster.raft;

import io.atomix.storage.StorageException;
import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.SegmentedJournal;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.disk.DurableFiles;

/**
 * Flushes log writes to disk, including the directory entry of a new segment file. Atomix itself never flushes, because
 * it does not pass its flush-on-commit option on to its journal. If a flush fails, this class stops the process,
 * because Atomix would swallow the exception. Runs on the Raft thread.
 */
final class LogFlusher {
    private static final Logger LOG = LoggerFactory.getLogger(LogFlusher.class);

    private final SegmentedJournal<?> journal;
    private final ProcessHalter halt;

    /**
     * Whether there are unflushed writes. Initially true, because writes of the previous process may still be only in
     * the page cache.
     */
    private boolean written = true;

    private long syncedSegment;

    LogFlusher(SegmentedJournal<?> journal, ProcessHalter halt) {
        this.journal = journal;
        this.halt = halt;
    }

    void written() {
        written = true;
    }

    /** Flushes the log to disk. Does nothing if there were no writes since the last flush. */
    void flush() {
        if (!written) {
            return;
        }
        try {
            journal.writer().flush();
            long newest = newestSegment();
            if (newest != syncedSegment) {
                DurableFiles.force(journal.directory().toPath());
                syncedSegment = newest;
            }
            written = false;
        } catch (IOException | StorageException failure) {
            LOG.error("Disk failure: the log in {} cannot be written; this node stops", journal.directory(), failure);
            halt.halt("the log cannot be written: " + failure);
            throw new StorageException(failure);
        }
    }

    /** Returns the first index of the newest segment. */
    private long newestSegment() {
        long newest = 0;
        for (JournalSegment<?> segment : journal.segments()) {
            newest = Math.max(newest, segment.index());
        }
        return newest;
    }
}
