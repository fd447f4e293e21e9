package org.trestle.cluster.raft;

import io.atomix.storage.StorageException;
import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.SegmentedJournal;
import io.atomix.storage.journal.SegmentedJournalWriter;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;

/** Moves Atomix's log writer to a new segment, for which Atomix has no public method. Runs on the Raft thread. */
final class SegmentSwitcher {
    private final SegmentedJournal<?> journal;
    private final Field segment = CachingRaftLog.field(SegmentedJournalWriter.class, "currentSegment");
    private final Field writer = CachingRaftLog.field(SegmentedJournalWriter.class, "currentWriter");
    private final Method next = method(SegmentedJournal.class, "getNextSegment");
    private final Method reset = method(SegmentedJournal.class, "resetSegments", long.class);
    private final Method acquire = method(JournalSegment.class, "acquire");
    private final Method release = method(JournalSegment.class, "release");

    SegmentSwitcher(SegmentedJournal<?> journal) throws ReflectiveOperationException {
        this.journal = journal;
    }

    private static Method method(Class<?> type, String name, Class<?>... parameters) throws NoSuchMethodException {
        Method method = type.getDeclaredMethod(name, parameters);
        method.setAccessible(true);
        return method;
    }

    JournalSegment<?> current() {
        try {
            return (JournalSegment<?>) segment.get(journal.writer());
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Starts the next segment, with the steps that Atomix performs when a segment is full. */
    void roll() {
        journal.writer().flush();
        switchTo(next);
    }

    /** Replaces all segments with an empty one that begins at {@code index}, where the log must not already begin. */
    void restartAt(long index) {
        switchTo(reset, index);
        journal.writer().reset(index); // This only moves the readers.
    }

    private void switchTo(Method creator, Object... arguments) {
        try {
            JournalSegment<?> old = current();
            JournalSegment<?> fresh = (JournalSegment<?>) creator.invoke(journal, arguments);
            acquire.invoke(fresh);
            segment.set(journal.writer(), fresh);
            writer.set(journal.writer(), fresh.writer());
            release.invoke(old);
        } catch (InvocationTargetException failed) {
            throw failed.getCause() instanceof StorageException disk ? disk : new StorageException(failed);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
