/**
 * The interfaces to bulk data: archives and keyed records. This data is kept on disk, never in the heap or in Raft
 * snapshots.
 *
 * <p>All writes are {@link org.trestle.store.StoreOperation}s that travel in a command of the Raft log, atomically with
 * writes to the replicated tables. A write is durable when its commit completes, because a majority of the members then
 * has it in the log. Every node applies the same operations in the same order to its own copy. A read sees at least
 * every write that this node had applied when the read began.
 */
@NullMarked
package org.trestle.store;

import org.jspecify.annotations.NullMarked;
