package org.trestle.cluster.api;

import java.util.ArrayList;
import java.util.List;

/**
 * Writes to replicated tables that are applied atomically in one log entry. Immutable.
 *
 * @param records bulk data that each node passes to its {@link CommittedStoreWriteSink} if the writes are applied, and that is not
 *     kept in the replicated state
 * @param recordTime when the records were submitted, in milliseconds since 1970
 * @param preconditions what must still be true of the rows that were read
 */
public record Change(List<Op> ops, List<byte[]> records, long recordTime, List<Precondition> preconditions) {

    /** Value of {@link Op#expected()} for an unconditional write. */
    public static final long ANY = -1;

    /** Value of {@link Op#expected()} that writes only if no row has this key. */
    public static final long ABSENT = 0;

    /**
     * Value of {@link Op#expected()} for a row that stores a sequence number. The write is applied only if the row is
     * absent or its number precedes the new one. The numbers have four bytes and wrap around.
     */
    public static final long EARLIER_NUMBER = Long.MAX_VALUE - 1;

    /**
     * One write.
     *
     * @param value the new value, or an empty array with {@code delete}
     * @param delete whether the row is deleted
     * @param expected {@link #ANY}, {@link #ABSENT}, {@link #EARLIER_NUMBER}, or the version that the row must have
     */
    public record Op(String table, String key, byte[] value, boolean delete, long expected) {}

    public Change {
        ops = List.copyOf(ops);
        records = List.copyOf(records);
        preconditions = List.copyOf(preconditions);
    }

    /** Creates a change without records and preconditions. */
    public Change(List<Op> ops) {
        this(ops, List.of(), 0, List.of());
    }

    public Change withPreconditions(List<Precondition> others) {
        return new Change(ops, records, recordTime, others);
    }

    public static Builder of() {
        return new Builder();
    }

    /** Collects the writes of one change. */
    public static final class Builder {
        private final List<Op> ops = new ArrayList<>();
        private final List<Precondition> preconditions = new ArrayList<>();
        private List<byte[]> records = List.of();
        private long recordTime;

        public Builder put(String table, String key, byte[] value) {
            return put(table, key, value, ANY);
        }

        public Builder put(String table, String key, byte[] value, long expected) {
            ops.add(new Op(table, key, value, false, expected));
            return this;
        }

        public Builder delete(String table, String key) {
            return delete(table, key, ANY);
        }

        public Builder delete(String table, String key, long expected) {
            ops.add(new Op(table, key, new byte[0], true, expected));
            return this;
        }

        public Builder require(Precondition condition) {
            preconditions.add(condition);
            return this;
        }

        /** Adds the writes, records and preconditions of another change. */
        public Builder add(Change other) {
            ops.addAll(other.ops());
            preconditions.addAll(other.preconditions());
            other.records().forEach(record -> record(record, other.recordTime()));
            return this;
        }

        /** Adds a record that was submitted at {@code time}, in milliseconds since 1970. */
        public Builder record(byte[] record, long time) {
            if (records.isEmpty()) {
                records = new ArrayList<>(2);
            }
            records.add(record);
            recordTime = Math.max(recordTime, time);
            return this;
        }

        public Change build() {
            return new Change(ops, records, recordTime, preconditions);
        }
    }
}
