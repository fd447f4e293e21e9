package org.trestle.store.sqlite;

import java.util.List;
import org.trestle.store.codec.SequencedOperation;

/**
 * What remains of a range of operations in one copy of the store: the records that still exist, with their current
 * content, and the deletions.
 *
 * @param operations ordered by number
 * @param through the end of the range that this batch covers
 * @param head the last operation that the copy had applied
 * @param forgottenThrough the copy no longer knows the deletions up to this operation
 */
public record OperationBatch(List<SequencedOperation> operations, long through, long head, long forgottenThrough) {}
