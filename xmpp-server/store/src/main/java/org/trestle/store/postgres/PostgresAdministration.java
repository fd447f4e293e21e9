package org.trestle.store.postgres;

import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Tables;
import org.trestle.store.StoreException;
import org.trestle.store.replica.ReplicatedStore;

/** The {@link PostgresAdminOperations} of a running node. */
public final class PostgresAdministration implements PostgresAdminOperations {
    private final ReplicatedStore store;
    private final Tables tables;

    public PostgresAdministration(ReplicatedStore store, Cluster cluster) {
        this.store = store;
        this.tables = cluster.tables();
    }

    @Override
    public @Nullable Instant evictedBefore() {
        long time = ArchiveEvictionWatermark.of(tables).time();
        return time == 0 ? null : Instant.ofEpochMilli(time);
    }

    @Override
    public @Nullable String lossOfUsing(PostgresLocation location) throws RefusedException {
        ArchiveEvictionWatermark horizon = ArchiveEvictionWatermark.of(tables);
        ShippingProgress found = run(location, sql -> readUsable(sql, false));
        LatestStoreWritePosition head = store.head();
        if (head == null || found.conflict(head, horizon) == null) {
            return null;
        }
        if (found.claimed() && found.history() != head.history()) {
            return "the older messages of the cluster that this node has left, if that cluster still uses " + location;
        }
        long lacking;
        try {
            lacking = evictedAfter(found.shipped());
        } catch (RefusedException unreachable) {
            lacking = 0; // The loss is certain, although its size is unknown.
        }
        return (lacking > 0 ? lacking : "the") + " archived messages before "
                + Instant.ofEpochMilli(horizon.time()).truncatedTo(ChronoUnit.SECONDS)
                + " that the nodes have evicted and that " + location
                + " lacks (restore a newer copy of the database there first)";
    }

    /** Reads the progress of a database, and throws if not even {@code --force} lets this cluster use the database. */
    private ShippingProgress readUsable(SqlSession sql, boolean lock) throws SQLException {
        ShippingProgress found = ShippingProgress.read(sql, lock);
        LatestStoreWritePosition head = store.head();
        if (found.claimed()
                && (head == null
                        || found.lineage() != ShippingProgress.lineageOf(head)
                        || (found.history() != head.history() && found.shipped() > head.sequence()))) {
            throw new SQLException(
                    "it holds the archives of another cluster; use an empty database, or name an empty schema with currentSchema");
        }
        return found;
    }

    @Override
    public Change prepare(PostgresSettings settings, boolean force) throws RefusedException {
        ArchiveEvictionWatermark horizon = ArchiveEvictionWatermark.of(tables);
        LatestStoreWritePosition head = store.head();
        boolean inUse = PostgresSettings.of(tables) != null;
        ArchiveEvictionWatermark next = run(settings.location(), sql -> {
            ShippingProgress found = readUsable(sql, true);
            if (head == null) {
                return horizon;
            }
            String conflict = found.conflict(head, horizon);
            if (conflict == null && found.claimed() && found.shipped() < forgottenThrough()) {
                conflict = "it has missed deletions that the nodes no longer remember, so deleted messages would"
                        + " reappear; use an empty database";
            }
            if (conflict != null && !force) {
                throw new SQLException(conflict + " (--force uses it as it is)");
            }
            ShippingProgress.write(sql, head, found.shipped());
            ArchiveEvictionWatermark evicted = found.claimed() && !inUse ? formerHorizon(sql) : horizon;
            return new ArchiveEvictionWatermark(evicted.time(), Math.min(evicted.sequence(), found.shipped()), 0);
        });
        return horizon.replace(Change.of(), next.time(), next.sequence())
                .put(PostgresSettings.TABLE, PostgresSettings.KEY, settings.encode())
                .build();
    }

    /** Returns the sequence number up to which this node has purged its list of deletions. */
    private long forgottenThrough() throws SQLException {
        try {
            return ArchiveShipper.await(
                    store.locally(copy -> copy.completeEngine().scan(0, 0, 1).forgottenThrough(), 0L));
        } catch (StoreException incomplete) {
            throw new SQLException("this node's store is incomplete; run the command on another node", incomplete);
        }
    }

    /**
     * Returns the horizon for a database that this cluster has used before, so that its evicted records are found
     * again. Earlier releases kept no horizon when they disconnected a database, so any of its records may be evicted.
     */
    private ArchiveEvictionWatermark formerHorizon(SqlSession sql) throws SQLException {
        ArchiveEvictionWatermark former = ArchiveEvictionWatermark.former(tables);
        return former.version() != Change.ABSENT
                ? former
                : new ArchiveEvictionWatermark(
                        sql.number("SELECT max(time) + 1 FROM trestle_records"), Long.MAX_VALUE, Change.ABSENT);
    }

    @Override
    public long evictedRecords() throws RefusedException {
        return evictedAfter(0);
    }

    private long evictedAfter(long sequence) throws RefusedException {
        ArchiveEvictionWatermark horizon = ArchiveEvictionWatermark.of(tables);
        PostgresSettings settings = PostgresSettings.of(tables);
        LatestStoreWritePosition head = store.head();
        if (horizon.time() == 0 || settings == null || head == null) {
            return 0;
        }
        return run(settings.location(), sql -> {
            // This throws for a database that has lost records, whose count would be too low.
            new ArchiveShipper(store, tables).shipped(sql, head, false);
            sql.timeout(PostgresDatabase.DELETION_TIMEOUT);
            return sql.number(
                    "SELECT count(*) FROM trestle_records WHERE time < ? AND sequence > ? AND sequence <= ?",
                    horizon.time(),
                    sequence,
                    horizon.sequence());
        });
    }

    @Override
    public Change disconnect() {
        ArchiveEvictionWatermark horizon = ArchiveEvictionWatermark.of(tables);
        return horizon.replace(horizon.keepAsFormer(Change.of(), tables), 0, 0)
                .delete(PostgresSettings.TABLE, PostgresSettings.KEY)
                .build();
    }

    @Override
    public Usage inspect(PostgresLocation location) throws RefusedException {
        LatestStoreWritePosition head = store.head();
        return run(location, sql -> {
            long backlog = head == null
                    ? 0
                    : Math.max(0, head.sequence() - new ArchiveShipper(store, tables).shipped(sql, head, false));
            return sql.list(
                            "SELECT count(*), sum(records), sum(bytes) FROM trestle_archives",
                            row -> new Usage(row.getLong(1), row.getLong(2), row.getLong(3), backlog))
                    .get(0);
        });
    }

    private static <T> T run(PostgresLocation location, PostgresDatabase.Work<T> work) throws RefusedException {
        try {
            return PostgresDatabase.once(location, work);
        } catch (SQLException failure) {
            throw new RefusedException("cannot use " + location + ": " + PostgresDatabase.describe(failure));
        }
    }
}
