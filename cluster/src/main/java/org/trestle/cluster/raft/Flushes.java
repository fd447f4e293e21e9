package org.trestle.cluster.raft;

import io.atomix.storage.StorageException;
import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.SegmentedJournal;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.disk.Durable;

/**
 * Puts what was written to the log on disk, with the name of a new segment. Atomix never does: its option to flush on commit does not
 * reach its journal. A disk that fails stops the process, for Atomix would swallow that. On the Raft thread.
 */
final class Flushes {
    private static final Logger LOG = LoggerFactory.getLogger(Flushes.class);

    private final SegmentedJournal<?> journal;
    private final Halt halt;

    /** What the process before has written may be in the system's memory only. */
    private boolean written = true;

    private long named;

    Flushes(SegmentedJournal<?> journal, Halt halt) {
        this.journal = journal;
        this.halt = halt;
    }

    void written() {
        written = true;
    }

    /** Costs nothing when nothing was written since the last time. */
    void flush() {
        if (!written) {
            return;
        }
        try {
            journal.writer().flush();
            long newest = newestSegment();
            if (newest != named) {
                Durable.force(journal.directory().toPath());
                named = newest;
            }
            written = false;
        } catch (IOException | StorageException failure) {
            LOG.error("The disk fails: the log in {} cannot be written; this node stops", journal.directory(), failure);
            halt.halt("the log cannot be written: " + failure);
            throw new StorageException(failure);
        }
    }

    /** By its first entry. */
    private long newestSegment() {
        long newest = 0;
        for (JournalSegment<?> segment : journal.segments()) {
            newest = Math.max(newest, segment.index());
        }
        return newest;
    }
}
