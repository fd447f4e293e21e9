package org.trestle.cluster.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.storage.log.RaftLog;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.protocols.raft.storage.log.RaftLogWriter;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.atomix.storage.journal.Indexed;
import io.atomix.storage.journal.JournalReader;
import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.JournalWriter;
import io.atomix.storage.journal.SegmentedJournal;
import io.atomix.storage.journal.SegmentedJournalReader;
import java.lang.reflect.Field;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Atomix's log with a cache of the most recent entries, so that the disk is read only for lagging readers. Without the
 * cache, Atomix reads a mebibyte ahead for each entry and for each {@code hasNext}. It also scans a whole segment file
 * to open a reader, which a new leader does once per member while the cluster waits for it. Runs on the Raft thread.
 */
final class CachingRaftLog extends RaftLog {
    private final RaftContext raft;
    private final SegmentedJournal<RaftLogEntry> journal;
    private final Field current;
    private final RecentEntries recent = new RecentEntries();
    private final Writer writer;
    private final IdleSegmentRoller segmentRoller;
    private final SegmentWriteBuffer writeBuffer;
    private final LogWriteGuard writes;
    private final LogFlusher flushes;
    private final LogTruncator truncator;
    private final SnapshotPolicy snapshots;

    private CachingRaftLog(
            RaftContext raft,
            SegmentedJournal<RaftLogEntry> journal,
            AtomixLog.Settings settings,
            SnapshotPolicy snapshots)
            throws ReflectiveOperationException {
        super(journal, false);
        this.raft = raft;
        this.journal = journal;
        this.snapshots = snapshots;
        this.writes = settings.writes();
        this.writer = new Writer();
        SegmentSwitcher segments = new SegmentSwitcher(journal);
        this.segmentRoller = new IdleSegmentRoller(segments);
        this.writeBuffer = new SegmentWriteBuffer(journal, segments);
        TimedLogDisk disk = new TimedLogDisk(settings.options().disks().get(), settings.timers()::nanos);
        this.flushes = new LogFlusher(journal, settings.directory().synced(), writes, disk, raft.getThreadContext());
        this.truncator = new LogTruncator(journal, segments, flushes, settings.directory());
        current = field(SegmentedJournalReader.class, "currentReader");
    }

    /** Replaces the log that Atomix has opened. Must be called before the first read or write. */
    @SuppressWarnings("unchecked") // The casts match the declared types of the Atomix fields.
    static void set(RaftContext raft, AtomixLog.Settings settings, SnapshotPolicy snapshots)
            throws ReflectiveOperationException {
        Object journal = field(RaftLog.class, "journal").get(raft.getLog());
        CachingRaftLog log = new CachingRaftLog(raft, (SegmentedJournal<RaftLogEntry>) journal, settings, snapshots);
        raft.getLogReader().close();
        field(RaftContext.class, "raftLog").set(raft, log);
        field(RaftContext.class, "logWriter").set(raft, log.writer);
        field(RaftContext.class, "logReader").set(raft, log.openReader(1, JournalReader.Mode.ALL));
    }

    static LogFlusher flusherOf(RaftContext raft) {
        return ((CachingRaftLog) raft.getLog()).flushes;
    }

    static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /**
     * Prevents compaction while this leader sends its snapshot to a member. Atomix would restart the transfer with each
     * new snapshot, so a busy cluster with a large state could never add a member.
     */
    @Override
    public boolean isCompactable(long index) {
        return super.isCompactable(index)
                && !(raft.getRole() == RaftServer.Role.LEADER && sending())
                && snapshots.isDue(journal.segments().size() - 1);
    }

    /** Keeps the entries if the snapshot at {@code index} was abandoned. */
    @Override
    public void compact(long index) {
        Snapshot current = raft.getSnapshotStore().getCurrentSnapshot();
        if (current != null && current.index() >= index) {
            writes.run(() -> super.compact(index));
        }
    }

    private boolean sending() {
        return raft.getCluster().getRemoteMemberStates().stream().anyMatch(member -> member.getNextSnapshotIndex() > 0);
    }

    @Override
    public RaftLogWriter writer() {
        return writer;
    }

    @Override
    public RaftLogReader openReader(long index, JournalReader.Mode mode) {
        return new Reader(index, mode);
    }

    private long first() {
        return journal.segments().iterator().next().index();
    }

    /** Opens a file reader at this entry, using the segment's position index. */
    private SegmentedJournalReader<RaftLogEntry> open(long index) {
        long start = 0;
        for (JournalSegment<RaftLogEntry> segment : journal.segments()) {
            start = segment.index() < index ? Math.max(start, segment.index()) : start;
        }
        if (start == 0) {
            return journal.openReader(index);
        }
        SegmentedJournalReader<RaftLogEntry> reader = journal.openReader(start);
        segmentReaderOf(reader).reset(index);
        return reader;
    }

    private JournalReader<?> segmentReaderOf(SegmentedJournalReader<RaftLogEntry> reader) {
        try {
            return (JournalReader<?>) current.get(reader);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private final class Writer extends RaftLogWriter {
        /** If not 0, the next entry gets this index and replaces the log. */
        private long restartIndex;

        Writer() {
            super(journal.writer(), CachingRaftLog.this);
        }

        /**
         * Atomix looks only at the newest segment. If that is empty, it takes the whole log for empty, and votes for any
         * candidate.
         */
        @Override
        public @Nullable Indexed<RaftLogEntry> getLastEntry() {
            if (restartIndex != 0) {
                return null;
            }
            Indexed<RaftLogEntry> last = super.getLastEntry();
            if (last == null) {
                for (JournalSegment<RaftLogEntry> segment : journal.segments()) {
                    JournalWriter<RaftLogEntry> older = segment.writer();
                    last = segment.isEmpty() ? last : older.getLastEntry();
                }
            }
            return last;
        }

        @Override
        @SuppressWarnings("unchecked") // The unchecked cast is safe because the cache only reads the entry.
        public <T extends RaftLogEntry> Indexed<T> append(T entry) {
            writes.run(() -> {
                if (restartIndex == 0) {
                    segmentRoller.before(entry);
                    super.append(entry);
                    flushes.written();
                } else {
                    recent.clear();
                    truncator.replaceAll(restartIndex, entry);
                    restartIndex = 0;
                }
            });
            Indexed<T> written = (Indexed<T>) super.getLastEntry();
            recent.add((Indexed<RaftLogEntry>) written);
            writeBuffer.shareWithNewSegments();
            return written;
        }

        @Override
        public void append(Indexed<RaftLogEntry> entry) {
            truncate(entry.index() - 1);
            writes.run(() -> super.append(entry));
            flushes.written();
            recent.add(entry);
            writeBuffer.shareWithNewSegments();
        }

        /** Discards the log together with the append that must follow; see {@link LogReplacementFile}. */
        @Override
        public void reset(long index) {
            if (index == first()) {
                truncate(index - 1);
            } else {
                restartIndex = index;
            }
        }

        @Override
        public void truncate(long index) {
            recent.truncate(index);
            writes.run(() -> truncator.truncate(index));
        }

        @Override
        public void flush() {
            flushes.flush();
        }
    }

    /** A reader that opens the files only for entries that are no longer cached. */
    private final class Reader extends RaftLogReader {
        private final JournalReader.Mode mode;
        private long next;
        private @Nullable Indexed<RaftLogEntry> last;
        private @Nullable SegmentedJournalReader<RaftLogEntry> files;

        @SuppressWarnings("NullAway") // every method that would use the null delegate is overridden
        Reader(long index, JournalReader.Mode mode) {
            super(null, CachingRaftLog.this, mode);
            this.mode = mode;
            reset(index);
        }

        /** Clamps the position to the log, which may have been compacted or truncated since the last read. */
        private long clampPosition() {
            long now = Math.max(first(), Math.min(next, journal.writer().getNextIndex()));
            if (now != next) {
                next = now;
                last = null;
            }
            return now;
        }

        private SegmentedJournalReader<RaftLogEntry> files() {
            SegmentedJournalReader<RaftLogEntry> known = files;
            if (known == null || known.getNextIndex() != next) {
                close();
                known = open(next);
                files = known;
            }
            return known;
        }

        /** When Atomix moves on to the next segment, the previous one keeps the reader with its buffer and its open file. */
        @SuppressWarnings("ReferenceEquality") // Each segment has its own reader.
        private <T> T read(Function<SegmentedJournalReader<RaftLogEntry>, T> step) {
            SegmentedJournalReader<RaftLogEntry> reader = files();
            JournalReader<?> before = segmentReaderOf(reader);
            T result = step.apply(reader);
            if (segmentReaderOf(reader) != before) {
                before.close();
            }
            return result;
        }

        @Override
        public long getFirstIndex() {
            return first();
        }

        @Override
        public long getCurrentIndex() {
            long following = clampPosition();
            return last != null ? last.index() : following > first() ? following - 1 : 0;
        }

        @Override
        public @Nullable Indexed<RaftLogEntry> getCurrentEntry() {
            if (last == null && getCurrentIndex() > 0) {
                last = recent.get(next - 1);
                last = last == null ? files().getCurrentEntry() : last;
            }
            return last;
        }

        @Override
        public long getNextIndex() {
            return clampPosition();
        }

        @Override
        public boolean hasNext() {
            long end = journal.writer().getLastIndex();
            return clampPosition() <= (mode == JournalReader.Mode.COMMITS ? Math.min(end, raft.getCommitIndex()) : end)
                    && (recent.get(next) != null || read(SegmentedJournalReader::hasNext));
        }

        @Override
        public Indexed<RaftLogEntry> next() {
            Indexed<RaftLogEntry> entry = recent.get(clampPosition());
            if (entry == null) {
                entry = read(SegmentedJournalReader::next);
            } else {
                close(); // The entry is cached, so close the file reader to free its buffer of over a mebibyte.
            }
            last = entry;
            next = entry.index() + 1;
            return entry;
        }

        @Override
        public void reset() {
            reset(first());
        }

        @Override
        public void reset(long index) {
            next = index;
            last = null;
            clampPosition();
        }

        @Override
        public void close() {
            if (files != null) {
                files.close();
                files = null;
            }
        }

        @Override
        public String toString() {
            return "reader at " + next;
        }
    }
}
