package org.trestle.cluster.api;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Receives the {@linkplain Change#records records} that the log carries, in log order, and keeps them outside the
 * replicated state. After a restart it receives the records since the last snapshot again.
 */
public interface RecordSink {
    /** Discards all records. */
    RecordSink NONE = (index, head, records) -> {};

    /**
     * Receives the records of one applied change. Runs on the apply thread, after the change is visible in the tables
     * and before their watchers are notified. It may wait in order to apply backpressure.
     *
     * @param head the head after the last of these records
     */
    void applied(long index, RecordHead head, List<byte[]> records);

    /**
     * Reports that the head has changed without records, because a snapshot was installed or the node has switched
     * to another log. Runs on the apply thread.
     */
    default void headReplaced(@Nullable RecordHead head) {}

    /**
     * Reports that this node is about to leave its cluster, and that it keeps the records up to {@code current} under the
     * head {@code next} if it does. May block.
     */
    default void forking(RecordHead current, RecordHead next) throws IOException {}

    /** Returns false while {@link #flush} would fail, so that the log is kept. Thread-safe. */
    default boolean allowsSnapshot() {
        return true;
    }

    /** Waits until all records received so far are on disk. It is called before a snapshot replaces the log. */
    default void flush() throws IOException {}
}
