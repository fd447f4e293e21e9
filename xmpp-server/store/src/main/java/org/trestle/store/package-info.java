/**
 * The interfaces of the store for bulk data: message archives and key-value records. This data is kept on disk, never
 * in the heap or in Raft snapshots.
 *
 * <p>Each write is a {@link org.trestle.store.StoreOperation} in a Raft log entry, and takes effect atomically with
 * that entry's writes to the replicated tables. A write is durable when its commit completes, because a majority of the
 * members then has it in the log. Every node applies the same operations in the same order to its own replica. A read
 * sees at least every write that this node had applied when the read began.
 */
@NullMarked
package org.trestle.store;

import org.jspecify.annotations.NullMarked;
