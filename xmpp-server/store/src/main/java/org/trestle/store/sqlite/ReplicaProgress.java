package org.trestle.store.sqlite;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which store operations this replica has applied and which it has missed. The progress is saved in the same
 * SQLite transaction as the data that those operations wrote.
 */
final class ReplicaProgress {
    static final long NO_REDO = -1;

    /** The sequence number of the last operation that this replica has either applied or marked as missed. */
    long head;

    /**
     * The sequence number after which all deletions must be applied again, or {@link #NO_REDO} if none must. It is set
     * when missed records are fetched from another node, because deletions that ran before those records arrived could
     * not delete them.
     */
    long redoAfter = NO_REDO;

    /**
     * The highest sequence number that any other node had reached when this replica fetched missed records from it.
     * This replica is incomplete until it has reached that number too. The reason is that the other node omitted
     * records that its later operations had overwritten or deleted.
     */
    long sourceHead;

    /**
     * The sequence number up to which this replica has purged its list of past deletions. It can no longer send those
     * deletions to a node that has missed them.
     */
    long forgottenThrough;

    /** Whether this replica has copied records from another node, and has not compared the result with a member yet. */
    boolean unverified;

    private final SqliteDatabase database;
    private final List<SequenceGap> gaps = new ArrayList<>();

    ReplicaProgress(SqliteDatabase database) throws SQLException {
        this.database = database;
        Map<String, Long> saved = new HashMap<>();
        database.visit("SELECT name, value FROM progress", row -> {
            saved.put(row.getString(1), row.getLong(2));
            return true;
        });
        head = saved.getOrDefault("head", 0L);
        redoAfter = saved.getOrDefault("redo_after", NO_REDO);
        sourceHead = saved.getOrDefault("source_head", 0L);
        forgottenThrough = saved.getOrDefault("forgotten_through", 0L);
        unverified = saved.getOrDefault("unverified", 0L) != 0;
        gaps.addAll(database.list(
                "SELECT after, through, since FROM gaps ORDER BY through",
                row -> new SequenceGap(row.getLong(1), row.getLong(2), row.getLong(3))));
    }

    boolean hasAllOperations() {
        return gaps.isEmpty() && redoAfter == NO_REDO && head >= sourceHead;
    }

    @Nullable
    SequenceGap firstGap() {
        return gaps.isEmpty() ? null : gaps.get(0);
    }

    /**
     * Returns the last sequence number of the unbroken run of operations that this replica has, starting right after
     * {@code after}. Returns {@code after} if the next operation is missing.
     */
    long availableThrough(long after) {
        for (SequenceGap gap : gaps) {
            if (gap.through() > after) {
                return Math.max(after, gap.after());
            }
        }
        return Math.max(after, head);
    }

    List<SequenceGap> gaps() {
        return List.copyOf(gaps);
    }

    long missing() {
        return gaps.stream().mapToLong(gap -> gap.through() - gap.after()).sum();
    }

    /** Advances {@link #head} to {@code sequence}, and marks the operations that are skipped as missed. */
    void skipTo(long sequence) {
        if (sequence > head) {
            // The third argument is the sequence number after which this replica needs all deletions from the node that
            // fills the gap. An empty replica (head == 0) needs none of the gap's deletions, because it has no records
            // to delete.
            gaps.add(new SequenceGap(head, sequence, head == 0 ? sequence : head));
            head = sequence;
        }
    }

    /**
     * Marks the start of a gap (a range of missed operations) as received, up to and including {@code through}. The gap
     * is the one that begins right after the sequence number {@code after}. If there is no such gap, returns false and
     * changes nothing.
     */
    boolean fill(long after, long through) {
        for (int i = 0; i < gaps.size(); i++) {
            SequenceGap gap = gaps.get(i);
            if (gap.after() == after) {
                if (through >= gap.through()) {
                    gaps.remove(i);
                } else {
                    gaps.set(i, new SequenceGap(through, gap.through(), gap.since()));
                }
                redoAfter = redoAfter == NO_REDO ? after : Math.min(redoAfter, after);
                return true;
            }
        }
        return false;
    }

    void save() throws SQLException {
        database.update(
                "REPLACE INTO progress VALUES ('head', ?), ('redo_after', ?), ('source_head', ?), ('forgotten_through', ?), "
                        + "('unverified', ?)",
                head,
                redoAfter,
                sourceHead,
                forgottenThrough,
                unverified ? 1 : 0);
        database.update("DELETE FROM gaps");
        for (SequenceGap gap : gaps) {
            database.update("INSERT INTO gaps VALUES (?, ?, ?)", gap.after(), gap.through(), gap.since());
        }
    }
}
