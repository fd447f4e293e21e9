package org.trestle.cluster.api;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A statement about the replicated tables that must be true when a {@link Change} is applied. Otherwise the change is
 * rejected as a conflict. Most preconditions are collected by a {@link ReadSet}.
 */
public sealed interface Precondition {
    String table();

    /** Returns the key of the row, or the prefix of the keys. */
    String key();

    /** The row has this version, or does not exist if the version is {@link Change#ABSENT}. */
    record Version(String table, String key, long version) implements Precondition {
        public static Version of(String table, String key, @Nullable Row row) {
            return new Version(table, key, row == null ? Change.ABSENT : row.version());
        }
    }

    /** The row exists, with any value. */
    record Exists(String table, String key) implements Precondition {}

    /**
     * The row holds this {@linkplain Change#EARLIER_NUMBER sequence number} or a later one. Requires feature level 10.
     */
    record NumberReached(String table, String key, int number) implements Precondition {
        /** Returns what holds once a change has been applied, or null if the change writes no sequence number. */
        public static @Nullable NumberReached after(Change change) {
            for (Change.Op op : change.ops()) {
                if (op.expected() == Change.EARLIER_NUMBER) {
                    return new NumberReached(
                            op.table(), op.key(), ByteBuffer.wrap(op.value()).getInt());
                }
            }
            return null;
        }

        public boolean holdsFor(@Nullable Row row) {
            return row != null
                    && row.value().length == Integer.BYTES
                    && ByteBuffer.wrap(row.value()).getInt() - number >= 0;
        }
    }

    /**
     * The number of rows whose key starts with {@code key}, and that match the filter, is within these inclusive bounds. Concurrent additions
     * therefore conflict only when they reach a limit.
     */
    record Count(String table, String key, RowFilter filter, int min, int max) implements Precondition {
        public Count(String table, String key, int min, int max) {
            this(table, key, RowFilter.ALL, min, max);
        }

        /** Allows {@code growth} more matching rows than there are among {@code rows}. Checking it scans the table. */
        public static Count growthOfAtMost(long growth, String table, RowFilter filter, List<Row> rows) {
            return new Count(
                    table,
                    "",
                    filter,
                    0,
                    Math.toIntExact(Range.of(table, "", filter, rows).count() + growth));
        }

        public static Count atMost(String table, String prefix, long max) {
            return new Count(table, prefix, 0, (int) Math.min(max, Integer.MAX_VALUE));
        }

        public static Count atLeast(String table, String prefix, int min) {
            return new Count(table, prefix, min, Integer.MAX_VALUE);
        }
    }

    /**
     * No row that has the prefix {@code key} and matches the filter has been added, written or deleted. Two numbers
     * suffice: a write raises the newest version, and a deletion without a write lowers the count.
     */
    record Range(String table, String key, RowFilter filter, int count, long newestVersion) implements Precondition {
        /** @param rows the rows that have the prefix */
        public static Range of(String table, String prefix, RowFilter filter, Iterable<Row> rows) {
            int count = 0;
            long newest = Change.ABSENT;
            for (Row row : rows) {
                if (filter.matches(row, prefix)) {
                    count++;
                    newest = Math.max(newest, row.version());
                }
            }
            return new Range(table, prefix, filter, count, newest);
        }
    }
}
