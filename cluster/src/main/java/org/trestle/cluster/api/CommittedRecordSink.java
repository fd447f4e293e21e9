package org.trestle.cluster.api;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives the {@linkplain Change#records records} (bulk data) of committed log entries, in log order, and stores them
 * outside the replicated state. After a restart, the records since the last snapshot are delivered again.
 */
public interface CommittedRecordSink {
    /** Discards all records. */
    CommittedRecordSink NONE = (index, head, records) -> {};

    /**
     * Receives the records of one applied change. Runs on the apply thread, after the change is visible in the tables
     * and before their watchers are notified. It may wait in order to apply backpressure.
     *
     * @param head the head after the last of these records
     */
    void applied(long index, StoreRecordSequenceHead head, List<byte[]> records);

    /**
     * Reports that the position of the latest record has changed although no records were delivered. This happens when
     * a snapshot is installed or the node switches to another log. Runs on the apply thread.
     */
    default void headReplaced(@Nullable StoreRecordSequenceHead head) {}

    /**
     * Reports that this node is about to leave its cluster. If it does leave, it keeps its records up to position
     * {@code current}, and its record sequence continues from position {@code next}. May block.
     */
    default void forking(StoreRecordSequenceHead current, StoreRecordSequenceHead next) throws IOException {}

    /**
     * Returns whether a snapshot may replace the log now. The result is false while {@link #flush} would fail, because
     * the log is then needed to recover the records. Thread-safe.
     */
    default boolean allowsSnapshot() {
        return true;
    }

    /** Waits until all records received so far are on disk. It is called before a snapshot replaces the log. */
    default void flush() throws IOException {}
}
