package org.trestle.store;

/** An operation at its place in the log. All values are equal on all nodes. */
public interface AppliedOperation {

    StoreOperation operation();

    /** Returns the number of the operation. The operations of a cluster are numbered consecutively from 1. */
    long sequence();

    /** Returns the time of the operation in milliseconds since 1970. It never decreases from one to the next. */
    long time();

    /**
     * Returns the ID that the record of an {@link StoreOperation.Append} has in one of its archives. The ID is
     * unpredictable and never reused. Call this method only on the apply thread.
     */
    String id(ArchiveName archive);
}
