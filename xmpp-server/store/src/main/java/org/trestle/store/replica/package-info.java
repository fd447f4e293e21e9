/**
 * Maintains one node's replica of the store. It applies the operations from the Raft log to an SQLite file, fetches
 * missed operations from other nodes, and serves reads from the file.
 */
@NullMarked
package org.trestle.store.replica;

import org.jspecify.annotations.NullMarked;
