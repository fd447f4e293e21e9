package org.trestle.store;

import java.util.List;

/** Observes the store's writes on every node, in log order. It runs on the apply thread and must not block. */
@FunctionalInterface
public interface StoreListener {

    /**
     * Receives the operations of one command. The command's table writes are already visible, and the watchers of those
     * tables are notified afterwards. A read that starts now sees these operations.
     *
     * @param index the log index of the command, as in {@code Row.version()} and {@code Tables.Outcome.index()}
     */
    void applied(long index, List<AppliedOperation> operations);

    /**
     * Called when this node has installed a Raft snapshot. The listener will never see the operations that the snapshot
     * covers.
     */
    default void skipped() {}
}
