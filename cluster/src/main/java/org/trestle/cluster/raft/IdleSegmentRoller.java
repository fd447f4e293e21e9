package org.trestle.cluster.raft;

import io.atomix.protocols.raft.storage.log.entry.KeepAliveEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.StorageException;
import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.SegmentedJournal;
import io.atomix.storage.journal.SegmentedJournalWriter;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;

/**
 * Starts a new log segment early while the cluster is idle, so that the old segment can be compacted. Atomix takes
 * snapshots only of closed segments. An idle cluster writes only keep-alive entries and needs weeks to fill a segment,
 * so a restart would replay all those entries. Runs on the Raft thread.
 */
final class IdleSegmentRoller {
    /**
     * The minimum number of entries that a log segment must have before it is rolled early. The keep-alives of three
     * idle nodes produce this many in three hours.
     */
    static final int ENTRIES = 1_000;

    /** This many consecutive keep-alives mean that the cluster is idle. */
    private static final int IDLE_KEEP_ALIVES = 10;

    private final SegmentedJournal<RaftLogEntry> journal;
    private final Field segment = CachingRaftLog.field(SegmentedJournalWriter.class, "currentSegment");
    private final Field writer = CachingRaftLog.field(SegmentedJournalWriter.class, "currentWriter");
    private final Method next = method(SegmentedJournal.class, "getNextSegment");
    private final Method acquire = method(JournalSegment.class, "acquire");
    private final Method release = method(JournalSegment.class, "release");
    private int keepAlives;

    IdleSegmentRoller(SegmentedJournal<RaftLogEntry> journal) throws ReflectiveOperationException {
        this.journal = journal;
    }

    private static Method method(Class<?> type, String name) throws NoSuchMethodException {
        Method method = type.getDeclaredMethod(name);
        method.setAccessible(true);
        return method;
    }

    /**
     * Counts consecutive keep-alive entries, and may start a new segment if they show that the cluster is idle. Called
     * before {@code entry} is appended.
     */
    void before(RaftLogEntry entry) {
        keepAlives = entry instanceof KeepAliveEntry ? keepAlives + 1 : 0;
        if (keepAlives < IDLE_KEEP_ALIVES) {
            return;
        }
        keepAlives = 0;
        try {
            rollIfLong(journal.writer());
        } catch (InvocationTargetException failed) {
            throw failed.getCause() instanceof StorageException disk ? disk : new StorageException(failed);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /**
     * Starts a new segment if the current one has at least {@link #ENTRIES} entries. The steps are those that Atomix
     * performs when a segment is full.
     */
    private void rollIfLong(SegmentedJournalWriter<RaftLogEntry> log)
            throws IllegalAccessException, InvocationTargetException {
        JournalSegment<?> old = (JournalSegment<?>) segment.get(log);
        if (log.getNextIndex() - old.index() < ENTRIES) {
            return;
        }
        log.flush();
        JournalSegment<?> fresh = (JournalSegment<?>) next.invoke(journal);
        acquire.invoke(fresh);
        segment.set(log, fresh);
        writer.set(log, fresh.writer());
        release.invoke(old);
    }
}
