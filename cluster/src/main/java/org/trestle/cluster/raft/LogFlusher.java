package org.trestle.cluster.raft;

import io.atomix.storage.journal.SegmentedJournal;
import io.atomix.storage.journal.SegmentedJournalWriter;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;

/**
 * Flushes log writes to disk, including the directory entry of a new segment file. Atomix itself never flushes, because
 * it does not pass its flush-on-commit option on to its journal. If a flush fails, this class stops the process,
 * because Atomix would swallow the exception. Runs on the Raft thread.
 *
 * <p>Each write starts a flush, and the writes that arrive during a flush share the next one. A slow disk is flushed in the
 * background, so that the Raft thread keeps replicating and applying entries.
 */
final class LogFlusher {

    private static final int FILL_BYTES = 256 << 10;
    private static final int SMALL_FLUSH_BYTES = 16 << 10;

    /** After a larger write, Linux keeps one large page, all of which each later entry would make dirty. */
    private static final int PAGE_BYTES = 4 << 10;

    /** Faster flushes stay on the Raft thread, because two more wake-ups would cost more than they save. */
    private static final long SLOW_FLUSH_NANOS = Duration.ofMillis(2).toNanos();

    /** The limit for a disk that is slow only at times. It is higher, because a busy host lengthens most measured times. */
    private static final long SLOW_AVERAGE_NANOS = Duration.ofMillis(10).toNanos();

    /** With this many waiting tasks, the Raft thread waits for the disk, and so stops reading requests. */
    private static final int MAX_WAITERS = 4096;

    private record Waiter(long index, Runnable task) {}

    private final Field segmentWriter = CachingRaftLog.field(SegmentedJournalWriter.class, "currentWriter");
    private final Field channel = CachingRaftLog.field(segmentWriter.getType(), "channel");
    private final ByteBuffer zeros = ByteBuffer.allocate(PAGE_BYTES);
    private final SegmentedJournal<?> journal;
    private final FlushedIndexFile indexFile;
    private final LogWriteGuard writes;
    private final TimedLogDisk disk;
    private final Executor raftThread;
    private final RecentDurations durations = new RecentDurations();
    private List<Waiter> waiters = new ArrayList<>();

    /** The number of changes to the log. It starts at 1, because Atomix may have just created its files. */
    private long changes = 1;

    private long flushedChanges;
    private long flushedIndex;

    /** The index up to which the waiters have run. It is never above {@link #flushedIndex}. */
    private long releasedIndex;

    /** Whether a flush is scheduled or running in the background. */
    private boolean busy;

    /** A moving average, which follows a single very slow flush at once. */
    private long averageNanos;

    private @Nullable FileChannel segment;
    private long flushedEnd;
    private long filledEnd;

    LogFlusher(
            SegmentedJournal<?> journal,
            FlushedIndexFile indexFile,
            LogWriteGuard writes,
            TimedLogDisk disk,
            Executor raftThread)
            throws NoSuchFieldException {
        this.journal = journal;
        this.indexFile = indexFile;
        this.writes = writes;
        this.disk = disk;
        this.raftThread = raftThread;
    }

    /** Returns the index of the last entry that is on disk. */
    long flushedIndex() {
        return flushedIndex;
    }

    RecentDurations durations() {
        return durations;
    }

    TimedLogDisk disk() {
        return disk;
    }

    /** Notes a write. A new segment is flushed at once, so that only its first entry can reach the disk without its header. */
    @SuppressWarnings("ReferenceEquality")
    void written() {
        changes++;
        if (currentChannel() != segment) {
            flush();
        } else {
            schedule();
        }
    }

    /** Notes that the entries after {@code index} were removed or replaced, so that no earlier flush counts for their successors. */
    void truncated(long index) {
        changes++;
        releasedIndex = Math.min(releasedIndex, index);
        waiters.replaceAll(waiter -> new Waiter(Math.min(waiter.index(), index), waiter.task()));
        flush();
    }

    /** Runs the task when the present entries up to {@code index} are on disk, or a new leader has removed them. */
    void whenFlushed(long index, Runnable task) {
        long present = Math.min(index, journal.writer().getLastIndex());
        if (present <= releasedIndex) {
            task.run();
        } else {
            waiters.add(new Waiter(present, task));
            if (waiters.size() >= MAX_WAITERS) {
                flush();
            }
        }
    }

    /** Waits until the whole log is on disk. */
    void flush() {
        if (needsFlush()) {
            try {
                flushed(changes, journal.writer().getLastIndex(), disk.flush(prepareSegment()));
            } catch (IOException failure) {
                throw writes.stop(failure);
            }
            raftThread.execute(this::release); // The caller may be in the middle of a change.
        }
    }

    /** Flushes the {@link TermFile}. If that is slow, the first entry of the term does not block the Raft thread as well. */
    void flushTerm(FileChannel file) throws IOException {
        updateAverage(disk.flushTerm(file));
    }

    private void updateAverage(long nanos) {
        averageNanos += (nanos - averageNanos) / RecentDurations.SAMPLES;
    }

    private boolean needsFlush() {
        return flushedChanges < changes && currentChannel().isOpen();
    }

    /** Queues the flush behind the task in which a leader sends the new entries, so that all members flush at the same time. */
    private void schedule() {
        if (!busy && needsFlush()) {
            busy = true;
            raftThread.execute(() -> raftThread.execute(this::start));
        }
    }

    private void start() {
        boolean slow = durations.min() >= SLOW_FLUSH_NANOS || averageNanos >= SLOW_AVERAGE_NANOS;
        if (!slow || !needsFlush()) {
            flush();
            busy = false;
            return;
        }
        long covered = changes;
        long index = journal.writer().getLastIndex();
        try {
            disk.flushInBackground(prepareSegment())
                    .whenComplete((nanos, failure) -> raftThread.execute(() -> finish(covered, index, nanos, failure)));
        } catch (IOException failure) {
            throw writes.stop(failure);
        }
    }

    private void finish(long covered, long index, Long nanos, @Nullable Throwable failure) {
        if (failure == null) {
            flushed(covered, index, nanos);
        } else if (!(failure instanceof ClosedChannelException)) { // A segment may be deleted meanwhile.
            throw writes.stop(failure);
        }
        busy = false;
        schedule();
        release();
    }

    private void flushed(long covered, long index, long nanos) {
        durations.add(nanos);
        updateAverage(nanos);
        // If a later flush has finished first, the index may belong to a truncated entry.
        if (covered > flushedChanges) {
            try {
                indexFile.set(index);
            } catch (IOException failure) {
                throw writes.stop(failure);
            }
            flushedChanges = covered;
            flushedIndex = index;
        }
    }

    private void release() {
        releasedIndex = flushedIndex;
        List<Waiter> earlier = waiters;
        waiters = new ArrayList<>();
        earlier.forEach(waiter -> whenFlushed(waiter.index(), waiter.task()));
    }

    /**
     * Returns the current segment for a flush, and keeps zeros written ahead of its data. A segment is a sparse file, in which a write to
     * a new block also changes metadata, and costs a second write to the disk.
     */
    @SuppressWarnings("ReferenceEquality")
    private FileChannel prepareSegment() throws IOException {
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
        flushedEnd = end;
        return current;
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
