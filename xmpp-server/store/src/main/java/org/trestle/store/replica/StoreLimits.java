package org.trestle.store.replica;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The cluster-wide retention and quotas of the store.
 *
 * @param retentionDays archived records are deleted after this many days; 0 keeps them
 * @param archiveBytes an archive above this size loses its oldest records
 * @param keyedBytes writes that would take the keyed records of one owner above this size are refused
 * @param totalBytes additions are refused while the store is above this size; 0 for no limit other than the disk
 * @param reserveBytes additions are refused while less than this is free on the disk
 * @param fileRetentionDays the retention of uploaded files that have none of their own. It is {@code retentionDays}, unless
 *     an earlier release has stored a retention below the 30 days for which it kept files
 */
public record StoreLimits(
        int retentionDays,
        long archiveBytes,
        long keyedBytes,
        long totalBytes,
        long reserveBytes,
        int fileRetentionDays) {
    public static final StoreLimits DEFAULT = new StoreLimits(0, 1L << 30, 16L << 20, 0, 256L << 20);

    static final String TABLE = "store-limits";

    /** The lowest daily limit of a sender, so that a small archive quota does not stop ordinary conversations. */
    private static final long MIN_DAILY_SENDER_BYTES = 16L << 20;

    private static final int FORMER_FILE_RETENTION_DAYS = 30;
    private static final String KEY = "limits";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    public StoreLimits {
        if (retentionDays < 0 || archiveBytes <= 0 || keyedBytes <= 0 || totalBytes < 0 || reserveBytes < 0) {
            throw new IllegalArgumentException("a quota must be positive, and no limit may be negative");
        }
    }

    public StoreLimits(int retentionDays, long archiveBytes, long keyedBytes, long totalBytes, long reserveBytes) {
        this(retentionDays, archiveBytes, keyedBytes, totalBytes, reserveBytes, retentionDays);
    }

    /** Returns the file retention of a row that does not state one. */
    private static int presumedFileRetention(int retentionDays) {
        return retentionDays == 0 ? 0 : Math.max(retentionDays, FORMER_FILE_RETENTION_DAYS);
    }

    public static StoreLimits of(Tables tables) {
        Row row = tables.get(TABLE, KEY);
        return row == null ? DEFAULT : decode(row.value());
    }

    /** Returns the limits that a write to the replicated tables sets, or null if it does not concern them. */
    public static @Nullable StoreLimits after(Change.Op write) {
        if (!write.table().equals(TABLE) || !write.key().equals(KEY)) {
            return null;
        }
        return write.delete() ? DEFAULT : decode(write.value());
    }

    private static StoreLimits decode(byte[] value) {
        return FORMAT.read(value, in -> {
            int days = in.readInt();
            return new StoreLimits(
                    days,
                    in.readLong(),
                    in.readLong(),
                    in.readLong(),
                    in.readLong(),
                    in.available() > 0 ? in.readInt() : presumedFileRetention(days));
        });
    }

    public CompletionStage<Tables.Outcome> save(Tables tables) {
        byte[] value = FORMAT.write(out -> {
            out.writeInt(retentionDays);
            out.writeLong(archiveBytes);
            out.writeLong(keyedBytes);
            out.writeLong(totalBytes);
            out.writeLong(reserveBytes);
            // Old rows end here.
            if (fileRetentionDays != presumedFileRetention(retentionDays)) {
                out.writeInt(fileRetentionDays);
            }
        });
        return tables.commit(Change.of().put(TABLE, KEY, value).build());
    }

    /** Returns the time before which records have expired at {@code now}, in milliseconds since 1970. */
    public long retentionStart(Instant now) {
        return retentionDays == 0
                ? 0
                : now.minus(Duration.ofDays(retentionDays)).toEpochMilli();
    }

    /** Returns how many bytes one account may add to archives per day, through each node. */
    long dailySenderBytes() {
        return Math.max(MIN_DAILY_SENDER_BYTES, archiveBytes / 4);
    }

    /**
     * Returns whether a node with the given store health may accept more data: its store is writable, its disk has the
     * required free space, and the total size limit is not reached.
     */
    public boolean hasRoom(StoreHealth health) {
        return hasDiskSpace(health) && (totalBytes == 0 || health.usedBytes() < totalBytes);
    }

    /** Returns whether a node's store is writable and its disk has the required free space. */
    public boolean hasDiskSpace(StoreHealth health) {
        return health.writable() && health.freeBytes() >= reserveBytes;
    }
}
