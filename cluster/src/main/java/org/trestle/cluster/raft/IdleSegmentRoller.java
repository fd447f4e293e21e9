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
 * Rolls the log segment early while the cluster is idle. Atomix takes snapshots only of closed segments, and the
 * keep-alives of an idle cluster need weeks to fill one, so every start would replay them all. Runs on the Raft thread.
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

    /** Called before {@code entry} is appended. */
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

    /** Rolls the segment as Atomix does for a full one, if it has enough entries. */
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
