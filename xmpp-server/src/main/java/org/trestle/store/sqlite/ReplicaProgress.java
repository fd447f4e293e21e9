package org.trestle.store.sqlite;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Tracks which operations this copy of the store reflects. It is saved in the same transaction as their effects. */
final class ReplicaProgress {
    static final long NO_REDO = -1;

    /** The sequence number of the last operation that this replica has either applied or marked as missed. */
    long head;

    /**
     * Deletions with a sequence number above this one must be repeated, because missed older records were copied in
     * after those deletions ran. {@link #NO_REDO} if there are none.
     */
    long redoAfter = NO_REDO;

    /**
     * The highest sequence number reached by any node from which missed records were copied. That node did not send
     * records that its later operations had overwritten or deleted, so this replica is incomplete until it has reached
     * this number too.
     */
    long sourceHead;

    /**
     * The sequence number up to which this replica has purged its list of deletions. It cannot pass those deletions on
     * to a node that missed them.
     */
    long forgottenThrough;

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
        gaps.addAll(database.list(
                "SELECT after, through, since FROM gaps ORDER BY through",
                row -> new SequenceGap(row.getLong(1), row.getLong(2), row.getLong(3))));
    }

    boolean isComplete() {
        return gaps.isEmpty() && redoAfter == NO_REDO && head >= sourceHead;
    }

    @Nullable
    SequenceGap firstGap() {
        return gaps.isEmpty() ? null : gaps.get(0);
    }

    /** Returns the highest sequence number N such that this replica has every operation after {@code after} up to N. */
    long availableThrough(long after) {
        for (SequenceGap gap : gaps) {
            if (gap.through() > after) {
                return Math.max(after, gap.after());
            }
        }
        return Math.max(after, head);
    }

    long missing() {
        return gaps.stream().mapToLong(gap -> gap.through() - gap.after()).sum();
    }

    /** Marks all operations after the last known one ({@code head}), up to {@code sequence}, as missed. */
    void skipTo(long sequence) {
        if (sequence > head) {
            // The third argument says from which operation on the deletions are needed. An empty replica needs none
            // from the gap, because it has no records to delete.
            gaps.add(new SequenceGap(head, sequence, head == 0 ? sequence : head));
            head = sequence;
        }
    }

    /**
     * Marks the missed operations after {@code after} and up to {@code through} as received. Returns false, and changes
     * nothing, unless a gap starts right after {@code after}.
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
                "REPLACE INTO progress VALUES ('head', ?), ('redo_after', ?), ('source_head', ?), ('forgotten_through', ?)",
                head,
                redoAfter,
                sourceHead,
                forgottenThrough);
        database.update("DELETE FROM gaps");
        for (SequenceGap gap : gaps) {
            database.update("INSERT INTO gaps VALUES (?, ?, ?)", gap.after(), gap.through(), gap.since());
        }
    }
}
