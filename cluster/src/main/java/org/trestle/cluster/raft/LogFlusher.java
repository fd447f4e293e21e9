package org.trestle.cluster.raft;

import io.atomix.storage.StorageException;
import io.atomix.storage.journal.SegmentedJournal;
import io.atomix.storage.journal.SegmentedJournalWriter;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.DurableFiles;

/**
 * Flushes log writes to disk, including the directory entry of a new segment file. Atomix itself never flushes, because
 * it does not pass its flush-on-commit option on to its journal. If a flush fails, this class stops the process,
 * because Atomix would swallow the exception. Runs on the Raft thread.
 */
final class LogFlusher {
    private static final Logger LOG = LoggerFactory.getLogger(LogFlusher.class);

    private static final int FILL_BYTES = 256 << 10;
    private static final int SMALL_FLUSH_BYTES = 16 << 10;

    /** After a larger write, Linux keeps one large page, all of which each later entry would make dirty. */
    private static final int PAGE_BYTES = 4 << 10;

    private final Field segmentWriter = CachingRaftLog.field(SegmentedJournalWriter.class, "currentWriter");
    private final Field channel = CachingRaftLog.field(segmentWriter.getType(), "channel");
    private final ByteBuffer zeros = ByteBuffer.allocate(PAGE_BYTES);
    private final SegmentedJournal<?> journal;
    private final FlushedIndexFile flushedIndex;
    private final ProcessHalter halt;

    /** Whether there are unflushed writes. Initially true, because Atomix may have just created its files. */
    private boolean written = true;

    private @Nullable FileChannel segment;
    private long flushedEnd;
    private long filledEnd;

    LogFlusher(SegmentedJournal<?> journal, FlushedIndexFile flushedIndex, ProcessHalter halt)
            throws NoSuchFieldException {
        this.journal = journal;
        this.flushedIndex = flushedIndex;
        this.halt = halt;
    }

    /** Notes a write. A new segment is flushed at once, so that only its first entry can reach the disk without its header. */
    void written() {
        written = true;
        if (currentChannel() != segment) {
            flush();
        }
    }

    /** Flushes the log to disk. Does nothing if there were no writes since the last flush. */
    void flush() {
        if (!written || !currentChannel().isOpen()) {
            return;
        }
        try {
            flushSegment();
            flushedIndex.set(journal.writer().getLastIndex());
            written = false;
        } catch (IOException | StorageException failure) {
            LOG.error("Disk failure: the log in {} cannot be written; this node stops", journal.directory(), failure);
            halt.halt("the log cannot be written: " + failure);
            throw new StorageException(failure);
        }
    }

    /**
     * Flushes the data of the current segment, and keeps zeros written ahead of it. A segment is a sparse file, in which a write to
     * a new block also changes metadata, and costs a second write to the disk.
     */
    private void flushSegment() throws IOException {
        FileChannel current = currentChannel();
        long end = current.position();
        if (current != segment) {
            DurableFiles.force(journal.directory().toPath());
            segment = current;
            filledEnd = end;
        } else if (end - flushedEnd < SMALL_FLUSH_BYTES && filledEnd < end + SMALL_FLUSH_BYTES) {
            // Large flushes share the cost of the metadata, and zeros would double their writes.
            filledEnd = Math.max(end, filledEnd);
            long limit = Math.min(filledEnd + FILL_BYTES, current.size());
            while (filledEnd < limit) {
                filledEnd +=
                        current.write(zeros.clear().limit((int) Math.min(PAGE_BYTES, limit - filledEnd)), filledEnd);
            }
        }
        current.force(false);
        flushedEnd = end;
    }

    /** Returns the file of the newest segment, whose position is the end of the last entry. */
    FileChannel currentChannel() {
        try {
            return (FileChannel) channel.get(segmentWriter.get(journal.writer()));
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
