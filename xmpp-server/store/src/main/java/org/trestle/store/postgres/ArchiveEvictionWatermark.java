package org.trestle.store.postgres;

import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * Records how far eviction has progressed. Eviction removes old archive records from the nodes' disks, so that only
 * PostgreSQL holds them. The horizon is committed before each eviction, and evictions never lower it.
 *
 * @param time the nodes still have all records from this time on; 0 if nothing was evicted
 * @param sequence the highest sequence number that may have been evicted. If PostgreSQL has not reached this number,
 *     records have been lost
 * @param version the version of the replicated row that stores the horizon, or {@link Change#ABSENT}
 */
record ArchiveEvictionWatermark(long time, long sequence, long version) {
    static final String KEY = "horizon";
    private static final String FORMER_KEY = "former-horizon";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    static ArchiveEvictionWatermark of(Tables tables) {
        return read(tables, KEY);
    }

    /** Returns the highest horizon at which a database was disconnected. */
    static ArchiveEvictionWatermark former(Tables tables) {
        return read(tables, FORMER_KEY);
    }

    private static ArchiveEvictionWatermark read(Tables tables, String key) {
        Row row = tables.get(PostgresSettings.TABLE, key);
        return row == null
                ? new ArchiveEvictionWatermark(0, 0, Change.ABSENT)
                : FORMAT.read(
                        row.value(), in -> new ArchiveEvictionWatermark(in.readLong(), in.readLong(), row.version()));
    }

    /**
     * Adds a write of new bounds to {@code change}. The write is applied only if the horizon's row has not changed
     * since this instance was read.
     */
    Change.Builder replace(Change.Builder change, long newTime, long newSequence) {
        return change.put(PostgresSettings.TABLE, KEY, encode(newTime, newSequence), version);
    }

    /** Adds a write to {@code change} that raises the {@linkplain #former former horizon} to this one. */
    Change.Builder keepAsFormer(Change.Builder change, Tables tables) {
        ArchiveEvictionWatermark former = former(tables);
        return change.put(
                PostgresSettings.TABLE,
                FORMER_KEY,
                encode(Math.max(time, former.time), Math.max(sequence, former.sequence)));
    }

    private static byte[] encode(long time, long sequence) {
        return FORMAT.write(out -> {
            out.writeLong(time);
            out.writeLong(sequence);
        });
    }
}
