package org.trestle.store.sqlite;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Tracks which operations this copy of the store reflects. It is saved in the same transaction as their effects. */
final class CopyProgress {
    static final long NO_REDO = -1;

    /** The last operation that this copy has applied or recorded as missed. */
    long head;

    /** The deletions after this operation must run again, because older records were copied in after them. */
    long redoAfter = NO_REDO;

    /**
     * The head of the node from which records were copied. That node had already dropped records that the operations up
     * to there overwrite, so this copy is incomplete until it has applied them.
     */
    long sourceHead;

    /** This copy no longer knows the deletions up to this operation. */
    long forgottenThrough;

    private final SqliteDatabase database;
    private final List<SequenceGap> gaps = new ArrayList<>();

    CopyProgress(SqliteDatabase database) throws SQLException {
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

    /** Returns the last number of the unbroken range of operations that this copy has after {@code after}. */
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

    /** Records the operations after the head and up to {@code sequence} as missed. */
    void skipTo(long sequence) {
        if (sequence > head) {
            // An empty copy holds nothing that a missed deletion could affect.
            gaps.add(new SequenceGap(head, sequence, head == 0 ? sequence : head));
            head = sequence;
        }
    }

    /** Records that the gap which starts after {@code after} is filled up to {@code through}, if there is such a gap. */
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
