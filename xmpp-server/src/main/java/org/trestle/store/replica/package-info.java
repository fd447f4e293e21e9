/** Feeds a node's SQLite file from the Raft log, keeps it complete with the help of the other nodes, and serves reads from it. */
@NullMarked
package org.trestle.store.replica;

import org.jspecify.annotations.NullMarked;
