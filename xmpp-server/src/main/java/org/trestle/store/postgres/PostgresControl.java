package org.trestle.store.postgres;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;

/** Connects a cluster to a database, disconnects it, and inspects it. Its methods block. Thread-safe. */
public interface PostgresControl {
    /** An operation has failed and has changed nothing. The message is for the operator. */
    final class RefusedException extends Exception {
        private static final long serialVersionUID = 1L;

        RefusedException(String message) {
            super(message);
        }
    }

    /**
     * The content of the database.
     *
     * @param backlog the number of operations that it lacks
     */
    record Usage(long archives, long records, long bytes, long backlog) {}

    /** Returns the time before which only the database may have records, or null if the nodes have all of them. */
    @Nullable
    Instant evictedBefore();

    /**
     * Creates or migrates the tables, and returns the change that makes the cluster use them.
     *
     * @param force takes over the database of a cluster from which this one has split, and accepts one that has lost records
     */
    Change prepare(PostgresSettings settings, boolean force) throws RefusedException;

    /** Returns the change that disconnects the database. With {@code force}, the evicted records are given up. */
    Change disconnect(boolean force) throws RefusedException;

    /** Connects to the database, checks that this cluster may use it, and returns what it holds. */
    Usage inspect(PostgresLocation location) throws RefusedException;
}
