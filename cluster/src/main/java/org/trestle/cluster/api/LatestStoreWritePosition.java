package org.trestle.cluster.api;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The position (sequence number and time) of the latest {@linkplain Change#records record}. Records are bulk data that
 * the Raft log delivers to each node's store; the replicated state keeps only this position. Unlike a log index, the
 * sequence number continues when a node leaves its cluster and starts a new log. Immutable.
 */
public final class LatestStoreWritePosition {
    /**
     * The name of the replicated table that stores the position of the latest record. The table also holds the rows
     * that the nodes use to coordinate their record stores.
     */
    public static final String TABLE = ".store";

    public static final String KEY = "head";
    public static final int SEED_BYTES = 32;

    private static final long FORK_DISTANCE = 1L << 32;
    private static final int ROW_BYTES = SEED_BYTES + 2 * Long.BYTES;

    private final byte[] seed;
    private final long sequence;
    private final long time;

    public LatestStoreWritePosition(byte[] seed, long sequence, long time) {
        if (seed.length != SEED_BYTES) {
            throw new IllegalArgumentException("a seed has " + SEED_BYTES + " bytes, not " + seed.length);
        }
        this.seed = seed;
        this.sequence = sequence;
        this.time = time;
    }

    /** Decodes a {@code LatestStoreWritePosition} from its table row. Returns null if no record has been committed yet. */
    public static @Nullable LatestStoreWritePosition of(@Nullable Row row) {
        if (row == null || row.value().length != ROW_BYTES) {
            return null;
        }
        ByteBuffer value = ByteBuffer.wrap(row.value());
        return new LatestStoreWritePosition(
                Arrays.copyOf(row.value(), SEED_BYTES),
                value.getLong(SEED_BYTES),
                value.getLong(SEED_BYTES + Long.BYTES));
    }

    /**
     * Returns the secret random bytes of this record sequence, which were generated when its first record was written.
     * The caller must not modify the array.
     */
    public byte[] seed() {
        return seed;
    }

    /**
     * Returns the ID of the record sequence. Two nodes whose heads have the same ID have identical records up to the
     * lower of their two sequence numbers.
     */
    public long history() {
        return ByteBuffer.wrap(seed).getLong(SEED_BYTES - Long.BYTES);
    }

    /**
     * Returns the starting position of a new record sequence with the ID {@code history}, for a node that leaves its
     * cluster. The new sequence number is far ahead of the current one. The node may still apply records of the old
     * cluster while it leaves, and the gap keeps their numbers from colliding with the new sequence.
     */
    public LatestStoreWritePosition fork(long history) {
        byte[] forked = seed.clone();
        ByteBuffer.wrap(forked).putLong(SEED_BYTES - Long.BYTES, history);
        return new LatestStoreWritePosition(forked, sequence + FORK_DISTANCE, time);
    }

    /** Returns a sequence number above the records from before the latest {@link #fork}, and below all later ones. */
    public long forkBoundary() {
        return Math.max(0, sequence - FORK_DISTANCE / 2);
    }

    /** Returns the sequence number of the last record. The first has number 1. */
    public long sequence() {
        return sequence;
    }

    /** Returns the time of the last record in milliseconds since 1970. Only a {@link StoreTimeRewind} lowers it. */
    public long time() {
        return time;
    }

    /**
     * Returns the position that follows this one after {@code count} more records, which were submitted at time
     * {@code submitted}.
     */
    public LatestStoreWritePosition advance(int count, long submitted) {
        return new LatestStoreWritePosition(seed, sequence + count, Math.max(time, submitted));
    }

    public byte[] encode() {
        return ByteBuffer.allocate(ROW_BYTES)
                .put(seed)
                .putLong(sequence)
                .putLong(time)
                .array();
    }
}
