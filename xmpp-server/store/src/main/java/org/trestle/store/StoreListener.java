package org.trestle.store;

import java.util.List;

/**
 * Observes the store's writes on every node, in log order. It runs on the thread that applies the Raft log, and must
 * not block.
 */
@FunctionalInterface
public interface StoreListener {

    /**
     * Receives the store operations of one Raft log entry. A store read that starts now sees these operations. The
     * entry's writes to the replicated tables are also visible already, but the watchers of those tables are notified
     * only after this call.
     *
     * @param index the log index of the entry, as in {@code Row.version()} and {@code Tables.Outcome.index()}
     */
    void applied(long index, List<CommittedStoreOperation> operations);

    /**
     * Called when this node has installed a Raft snapshot. The listener will never see the operations that the snapshot
     * covers.
     */
    default void skipped() {}
}
