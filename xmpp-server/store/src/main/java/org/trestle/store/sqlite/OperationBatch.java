package org.trestle.store.sqlite;

import java.util.List;
import org.trestle.store.codec.SequencedOperation;

/**
 * A batch of operations that is read from one replica, to bring another replica or PostgreSQL up to date. It holds the
 * deletions in a range of sequence numbers, and the records from that range that still exist, with their current
 * content.
 *
 * @param operations ordered by sequence number
 * @param through the last sequence number that this batch covers
 * @param head the last operation that the source replica had applied
 * @param forgottenThrough the sequence number up to which the source replica has purged its list of deletions
 */
public record OperationBatch(List<SequencedOperation> operations, long through, long head, long forgottenThrough) {}
