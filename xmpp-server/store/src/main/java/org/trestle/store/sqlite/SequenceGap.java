package org.trestle.store.sqlite;

/**
 * A range of operations that this replica of the store has missed.
 *
 * @param after the sequence number of the last operation before the range
 * @param through the sequence number of the last operation in the range
 * @param since the node that fills the gap must still know all deletions after this sequence number, because they may
 *     apply to records that this replica already has
 */
public record SequenceGap(long after, long through, long since) {}
