package org.trestle.store.postgres;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.Base64;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.RecordHead;
import org.trestle.store.ArchiveName;
import org.trestle.store.codec.RecordIds;
import org.trestle.store.codec.RecordPosition;

/**
 * The row that says which cluster owns the database and how far it has been filled. It changes in the same transaction as
 * the records, so each operation is applied exactly once, also if nodes compete or the database loses its latest commits.
 *
 * @param claimed false until a cluster has shipped its first operation
 * @param lineage equal for a cluster and for the clusters that have split from it, which all share their record IDs
 * @param history identifies the one cluster that may write
 * @param shipped the number of the last operation that the database reflects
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

    static void write(SqlSession sql, RecordHead head, long shipped) throws SQLException {
        sql.update(
                "UPDATE trestle_progress SET lineage = ?, history = ?, shipped = ?",
                lineageOf(head),
                head.history(),
                shipped);
    }

    static long lineageOf(RecordHead head) {
        // An encrypted block identifies the secret key of the record IDs without revealing it.
        String id = new RecordIds(head.seed()).id(new ArchiveName("", ""), new RecordPosition(0, 0));
        return ByteBuffer.wrap(Base64.getUrlDecoder().decode(id)).getLong();
    }

    /** Returns why this cluster must not use the database, or null if it may. */
    @Nullable
    String conflict(RecordHead head, EvictionHorizon horizon) {
        if (claimed && history != head.history()) {
            return "the database is in use by another cluster, or by the cluster that this node has left";
        }
        return shipped < horizon.sequence()
                ? "the database lacks messages that the nodes have already evicted; restore a newer backup of it"
                : null;
    }
}
