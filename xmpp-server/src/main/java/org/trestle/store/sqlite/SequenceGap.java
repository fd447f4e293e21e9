package org.trestle.store.sqlite;

/**
 * A range of operations that this copy of the store has missed.
 *
 * @param after the last operation before the range
 * @param through the last operation of the range
 * @param since the records that this copy already has may have been deleted by any operation after this one, so the node
 *     that fills the gap must still know those deletions
 */
public record SequenceGap(long after, long through, long since) {}
