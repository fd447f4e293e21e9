package org.trestle.store.postgres;

import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.Tables;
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
    public Change prepare(PostgresSettings settings, boolean force) throws RefusedException {
        if (!store.isAvailable()) {
            throw new RefusedException("a node still runs an older release; upgrade all nodes first");
        }
        ArchiveEvictionWatermark horizon = ArchiveEvictionWatermark.of(tables);
        LatestStoreWritePosition head = store.head();
        boolean inUse = PostgresSettings.of(tables) != null;
        ShippingProgress progress = run(settings.location(), sql -> {
            ShippingProgress found = ShippingProgress.read(sql, true);
            if (found.claimed() && (head == null || !inUse || found.lineage() != ShippingProgress.lineageOf(head))) {
                throw new SQLException(
                        "it already holds archives; use an empty database, or drop the tables whose names begin with trestle_");
            }
            String conflict = head == null ? null : found.conflict(head, horizon);
            if (conflict != null && !force) {
                throw new SQLException(conflict + " (--force uses it as it is)");
            }
            if (head != null) {
                ShippingProgress.write(sql, head, found.shipped());
            }
            return found;
        });
        return horizon.replace(Change.of(), horizon.time(), Math.min(horizon.sequence(), progress.shipped()))
                .put(PostgresSettings.TABLE, PostgresSettings.KEY, settings.encode())
                .build();
    }

    @Override
    public Change disconnect(boolean force) throws RefusedException {
        ArchiveEvictionWatermark horizon = ArchiveEvictionWatermark.of(tables);
        if (horizon.time() > 0 && !force) {
            throw new RefusedException("only the database has the messages before "
                    + Instant.ofEpochMilli(horizon.time()).truncatedTo(ChronoUnit.SECONDS)
                    + "; --force disconnects it nevertheless, and users lose these messages");
        }
        return horizon.replace(Change.of(), 0, 0)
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
