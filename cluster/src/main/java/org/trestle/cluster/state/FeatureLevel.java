package org.trestle.cluster.state;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;

/**
 * Feature levels keep members of different releases compatible. A release that adds a command kind, changes
 * {@link StateLimits}, or adds frames that peers must understand gets the next level. It uses the new feature only while
 * {@link ClusterState#level} is at least that high, because an older member would compute a different state. A member
 * without a recorded level has level 1.
 *
 * <p>The state machine stores each level that all members have reached, and the cluster's level never falls below it.
 */
final class FeatureLevel {
    /**
     * From this feature level on, sessions can await resumption on a standby and move between nodes
     * ({@link StandbySelector}).
     */
    static final int STANDBY = 2;

    /** The feature level that this release supports. */
    static final int CURRENT = Cluster.CURRENT_LEVEL;

    /** The key of the highest level that the cluster has reached. */
    static final String REACHED = "reached-level";

    /** Earlier releases do not store a reached level, and all members must compute the same state. */
    private static final int FIRST_STORED = Cluster.LEVEL_ORDERED_HANDOVER;

    private static final int FIRST = 1;
    private static final String PREFIX = "level/";
    private static final Pattern NUMBER = Pattern.compile("[1-9][0-9]{0,5}");

    private FeatureLevel() {}

    static String key(NodeId member) {
        return PREFIX + member;
    }

    /** Adds a write of the member's level to the change. Returns false if that level is already recorded. */
    static boolean record(Change.Builder change, SortedRows rows, NodeId member, int level) {
        if (of(rows.get(key(member))) == level) {
            return false;
        }
        change.put(ReplicatedStateMemoryBudget.TABLE, key(member), encode(level));
        return true;
    }

    /** Returns a change that records the oldest supported level for these members, unless one has since recorded its own. */
    static Change raiseToOldest(List<MemberRecord> members, SortedRows rows) {
        Change.Builder change = Change.of();
        for (MemberRecord member : members) {
            Row recorded = rows.get(key(member.id()));
            if (of(recorded) < Cluster.OLDEST_LEVEL) {
                change.put(
                        ReplicatedStateMemoryBudget.TABLE,
                        key(member.id()),
                        encode(Cluster.OLDEST_LEVEL),
                        recorded == null ? Change.ABSENT : recorded.version());
            }
        }
        return change.build();
    }

    /**
     * The levels of a state.
     *
     * @param lowest the lowest level among the members
     * @param reached the stored level
     */
    record Levels(int lowest, int reached) {
        int effective() {
            return Math.max(lowest, reached);
        }

        /** Returns the change that stores a newly reached level, or null if there is none. */
        @Nullable
        Change unstored() {
            return lowest > reached && lowest >= FIRST_STORED
                    ? Change.of()
                            .put(ReplicatedStateMemoryBudget.TABLE, REACHED, encode(lowest))
                            .build()
                    : null;
        }
    }

    /**
     * Caches the levels, because stanza routing asks for them often. They are recomputed when the member list or the
     * table of levels changes. Thread-safe.
     */
    static final class Cache {
        private record Entry(List<MemberRecord> members, SortedRows rows, Levels levels) {}

        private volatile @Nullable Entry last;

        @SuppressWarnings("ReferenceEquality") // Comparing references suffices, because both arguments are immutable.
        Levels get(List<MemberRecord> members, SortedRows rows) {
            Entry entry = last;
            if (entry == null || entry.members() != members || entry.rows() != rows) {
                entry = new Entry(members, rows, new Levels(lowest(members, rows), of(rows.get(REACHED))));
                last = entry;
            }
            return entry.levels();
        }
    }

    private static int lowest(List<MemberRecord> members, SortedRows rows) {
        return members.stream()
                .mapToInt(member -> of(rows.get(key(member.id()))))
                .min()
                .orElse(FIRST);
    }

    private static byte[] encode(int level) {
        return Integer.toString(level).getBytes(StandardCharsets.US_ASCII);
    }

    static int of(@Nullable Row row) {
        String text = row == null ? "" : new String(row.value(), StandardCharsets.US_ASCII);
        return NUMBER.matcher(text).matches() ? Integer.parseInt(text) : FIRST;
    }
}
