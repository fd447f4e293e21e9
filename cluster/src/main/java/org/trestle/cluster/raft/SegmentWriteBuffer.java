package org.trestle.cluster.raft;

import io.atomix.storage.journal.JournalSegment;
import io.atomix.storage.journal.JournalWriter;
import io.atomix.storage.journal.SegmentedJournal;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Makes the writers of all log segments use one buffer. Atomix gives each segment a buffer for two entries of the maximum
 * size, and keeps it until the segment is deleted. A writer clears the buffer at the start of every operation, so it
 * carries nothing from one to the next. Runs on the Raft thread, as the writers do.
 */
final class SegmentWriteBuffer {
    private final SegmentedJournal<?> journal;
    private final SegmentSwitcher segments;
    private final Field fileWriter;
    private final Field memory;
    private final ByteBuffer shared;
    private @Nullable JournalSegment<?> newest;

    SegmentWriteBuffer(SegmentedJournal<?> journal, SegmentSwitcher segments) throws ReflectiveOperationException {
        this.journal = journal;
        this.segments = segments;
        JournalWriter<?> writer = segments.current().writer();
        fileWriter = CachingRaftLog.field(writer.getClass(), "writer");
        memory = CachingRaftLog.field(fileWriter.get(writer).getClass(), "memory");
        shared = (ByteBuffer) memory.get(fileWriter.get(writer));
        shareWithNewSegments();
    }

    /** Replaces the buffers of the segments that Atomix has opened since the last call. */
    @SuppressWarnings("ReferenceEquality") // A segment with the same index may have replaced the former one.
    void shareWithNewSegments() {
        if (segments.current() == newest) {
            return;
        }
        newest = segments.current();
        try {
            for (JournalSegment<?> segment : journal.segments()) {
                memory.set(fileWriter.get(segment.writer()), shared);
            }
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
