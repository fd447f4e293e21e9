package org.trestle.cluster.api;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives the {@linkplain Change#records records} (bulk data) of committed log entries, in log order, and stores them
 * outside the replicated state. After a restart, the records since the last snapshot are delivered again.
 */
public interface CommittedStoreWriteSink {
    /** Discards all records. */
    CommittedStoreWriteSink NONE = (index, head, records) -> {};

    /**
     * Receives the records (bulk data) that one applied change carries. Runs on the apply thread, after the change is
     * visible in the tables and before the table watchers are notified. The method may block in order to apply
     * backpressure.
     *
     * @param head the position (sequence number and time) of the last of these records
     */
    void applied(long index, LatestStoreWritePosition head, List<byte[]> records);

    /**
     * Called when the position of the latest record has changed to {@code head} although this sink received no records.
     * This happens when the node installs a snapshot or switches to another Raft log. Runs on the apply thread.
     */
    default void headReplaced(@Nullable LatestStoreWritePosition head) {}

    /**
     * Called when this node is about to leave its cluster. If the node does leave, it keeps its stored records up to
     * position {@code current}, and numbers new records from position {@code next} on. May block.
     */
    default void forking(LatestStoreWritePosition current, LatestStoreWritePosition next) throws IOException {}

    /**
     * Called when this node has closed its log to join its former cluster again. The cluster may have given the numbers
     * of this node's records to others, after a restore of its machines, so they must not be used again. May block.
     */
    default void superseded() throws IOException {}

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
