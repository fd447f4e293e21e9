package org.trestle.cluster.api;

import java.nio.ByteBuffer;

/**
 * The one exception to the rule that the time of records never decreases. A change with records that writes this row sets
 * the {@linkplain LatestStoreWritePosition#time time} to its own. The row stays until the earlier records have been given
 * new dates.
 *
 * @param time the time to which the store was set back, in milliseconds since 1970
 * @param sequence the last record before the rewind
 */
public record StoreTimeRewind(long time, long sequence) {
    /** The key of the row in {@link LatestStoreWritePosition#TABLE}. */
    public static final String KEY = "rewind";

    /** Starts a change that rewinds the time. The state machine fills in the row. */
    public static Change.Builder request() {
        return Change.of().put(LatestStoreWritePosition.TABLE, KEY, new byte[0]);
    }

    public static boolean isRequest(Change.Op op) {
        return op.key().equals(KEY) && op.table().equals(LatestStoreWritePosition.TABLE) && !op.delete();
    }

    public static StoreTimeRewind of(Row row) {
        ByteBuffer value = ByteBuffer.wrap(row.value());
        return new StoreTimeRewind(value.getLong(), value.getLong());
    }

    public Change.Op toOp() {
        byte[] value = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(time)
                .putLong(sequence)
                .array();
        return new Change.Op(LatestStoreWritePosition.TABLE, KEY, value, false, Change.ANY);
    }
}
