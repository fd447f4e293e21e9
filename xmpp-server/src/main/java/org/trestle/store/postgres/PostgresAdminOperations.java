package org.trestle.store.postgres;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;

/**
 * Connects the cluster to a PostgreSQL database, disconnects it from the database, and inspects a database. The methods
 * block. Thread-safe.
 */
public interface PostgresAdminOperations {
    /** An operation has failed and has changed nothing. The message is for the operator. */
    final class RefusedException extends Exception {
        private static final long serialVersionUID = 1L;

        RefusedException(String message) {
            super(message);
        }
    }

    /**
     * The amount of data in the PostgreSQL database.
     *
     * @param backlog the number of store operations that have not been copied to it yet
     */
    record Usage(long archives, long records, long bytes, long backlog) {}

    /**
     * Returns the time before which records may have been evicted from the nodes and exist only in PostgreSQL. Returns
     * null if the nodes still have all records.
     */
    @Nullable
    Instant evictedBefore();

    /**
     * Creates or migrates the PostgreSQL tables, and returns the change to the replicated state that makes the cluster
     * use them.
     *
     * @param force whether to accept a database that would otherwise be refused: one that has lost records, or one that
     *     belongs to the cluster that this node has left
     */
    Change prepare(PostgresSettings settings, boolean force) throws RefusedException;

    /**
     * Returns the change that disconnects the database. If some records exist only in the database, this requires
     * {@code force}, and those records are lost.
     */
    Change disconnect(boolean force) throws RefusedException;

    /** Connects to the database, checks that this cluster may use it, and returns what it holds. */
    Usage inspect(PostgresLocation location) throws RefusedException;
}
