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
     * Returns what using this database would destroy, as the object of "this would delete", or null if it would destroy
     * nothing. Refuses a database that this cluster cannot use at all.
     */
    @Nullable
    String lossOfUsing(PostgresLocation location) throws RefusedException;

    /**
     * Creates or migrates the PostgreSQL tables, and returns the change to the replicated state that makes the cluster
     * use them.
     *
     * @param force whether to accept the {@linkplain #lossOfUsing loss}, or a database that has missed deletions
     */
    Change prepare(PostgresSettings settings, boolean force) throws RefusedException;

    /** Counts the records that the nodes have evicted. If there can be any, it asks the configured database. */
    long evictedRecords() throws RefusedException;

    /**
     * Returns the change that disconnects the database, after which users cannot read the evicted records. The change
     * fails if more records are evicted before it is committed.
     */
    Change disconnect();

    /** Connects to the database, checks that this cluster may use it, and returns what it holds. */
    Usage inspect(PostgresLocation location) throws RefusedException;
}
