/**
 * Keeps archives in PostgreSQL. Writes still go through the Raft log into each node's SQLite file, so the database is never on
 * the path of a message. The operations are then shipped to the database in order, and the nodes evict the old records that
 * it has. Queries use the database only if the nodes' records cannot answer them.
 */
@NullMarked
package org.trestle.store.postgres;

import org.jspecify.annotations.NullMarked;
