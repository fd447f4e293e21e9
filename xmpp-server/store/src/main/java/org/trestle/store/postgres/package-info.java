/**
 * Keeps message archives in PostgreSQL. Writes still go through the Raft log into each node's SQLite file, so message
 * delivery never waits for the database. The operations are then copied to the database in order, and the nodes evict
 * old records that the database holds. Queries use the database only if the nodes' records cannot answer them.
 */
@NullMarked
package org.trestle.store.postgres;

import org.jspecify.annotations.NullMarked;
