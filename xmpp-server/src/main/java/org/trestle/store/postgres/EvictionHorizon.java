package org.trestle.store.postgres;

import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The bounds of what the nodes may have evicted. The bounds are committed before the eviction, and never decrease.
 *
 * @param time the nodes have all records from this time on; 0 if they have all records
 * @param sequence no evicted record has a higher number, so a database that has not reached this number has lost records
 * @param version the version of the row, or {@link Change#ABSENT}
 */
record EvictionHorizon(long time, long sequence, long version) {
    static final String KEY = "horizon";

    private static final ByteFormat FORMAT = new ByteFormat(1);

    static EvictionHorizon of(Tables tables) {
        Row row = tables.get(PostgresSettings.TABLE, KEY);
        return row == null
                ? new EvictionHorizon(0, 0, Change.ABSENT)
                : FORMAT.read(row.value(), in -> new EvictionHorizon(in.readLong(), in.readLong(), row.version()));
    }

    /** Adds a write that sets new bounds, on the condition that these are still current. */
    Change.Builder replace(Change.Builder change, long newTime, long newSequence) {
        byte[] value = FORMAT.write(out -> {
            out.writeLong(newTime);
            out.writeLong(newSequence);
        });
        return change.put(PostgresSettings.TABLE, KEY, value, version);
    }
}
