package org.trestle.store;

/**
 * A store operation together with the sequence number and timestamp that were assigned to it in the Raft log. All nodes
 * see the same values.
 */
public interface CommittedStoreOperation {

    StoreOperation operation();

    /** Returns the number of the operation. The operations of a cluster are numbered consecutively from 1. */
    long sequence();

    /**
     * Returns the time of the operation in milliseconds since 1970. It is never earlier than that of the previous
     * operation.
     */
    long time();

    /**
     * Returns the ID, in the given archive, of the record that this {@link StoreOperation.Append} added. The ID is
     * unpredictable and never reused. Call this method only on the thread that applies the Raft log.
     */
    String id(ArchiveIdentifier archive);
}
