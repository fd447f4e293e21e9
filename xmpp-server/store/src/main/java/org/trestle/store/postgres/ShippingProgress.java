package org.trestle.store.postgres;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.Base64;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.codec.RecordPosition;

/**
 * The row in PostgreSQL that records which cluster owns the database and which store operations it contains. It is
 * updated in the same transaction as the records. Each operation is therefore applied exactly once, even if several
 * nodes copy concurrently or the database loses its latest commits.
 *
 * @param claimed false until a cluster has copied its first operation to the database
 * @param lineage a fingerprint of the secret key from which record IDs are derived. A node that leaves a cluster with
 *     its data keeps that key, and so has the same fingerprint
 * @param history the ID of the owning cluster's sequence of operations; only that cluster may write
 * @param shipped the sequence number of the last operation in the database
 */
record ShippingProgress(boolean claimed, long lineage, long history, long shipped) {
    static ShippingProgress read(SqlSession sql, boolean lock) throws SQLException {
        ShippingProgress progress = sql.first(
                "SELECT lineage IS NOT NULL, lineage, history, shipped FROM trestle_progress"
                        + (lock ? " FOR UPDATE" : ""),
                row -> new ShippingProgress(row.getBoolean(1), row.getLong(2), row.getLong(3), row.getLong(4)));
        if (progress == null) {
            throw new SQLException("the table trestle_progress is empty; restore the database from its backup");
        }
        return progress;
    }

    static void write(SqlSession sql, LatestStoreWritePosition head, long shipped) throws SQLException {
        sql.update(
                "UPDATE trestle_progress SET lineage = ?, history = ?, shipped = ?",
                lineageOf(head),
                head.history(),
                shipped);
    }

    static long lineageOf(LatestStoreWritePosition head) {
        // Derive a fingerprint of the secret key for record IDs by encrypting a fixed block. The result does not reveal
        // the key.
        String id = new RecordIds(head.seed()).id(new ArchiveIdentifier("", ""), new RecordPosition(0, 0));
        return ByteBuffer.wrap(Base64.getUrlDecoder().decode(id)).getLong();
    }

    /** Returns why this cluster must not use the database, or null if it may. */
    @Nullable
    String conflict(LatestStoreWritePosition head, ArchiveEvictionWatermark horizon) {
        if (claimed && history != head.history()) {
            return "the database is in use by another cluster, or by the cluster that this node has left";
        }
        return shipped < horizon.sequence()
                ? "the database lacks messages that the nodes have already evicted; restore a newer backup of it"
                : null;
    }
}
