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
 */
final class FeatureLevel {
    /**
     * From this feature level on, sessions can await resumption on a standby and move between nodes
     * ({@link StandbySelector}).
     */
    static final int STANDBY = 2;

    /** The feature level that this release supports. */
    static final int CURRENT = Cluster.CURRENT_LEVEL;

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
        change.put(
                ReplicatedStateMemoryBudget.TABLE,
                key(member),
                Integer.toString(level).getBytes(StandardCharsets.US_ASCII));
        return true;
    }

    /** Returns the lowest level among the members. */
    static int lowest(List<MemberRecord> members, SortedRows rows) {
        return members.stream()
                .mapToInt(member -> of(rows.get(key(member.id()))))
                .min()
                .orElse(FIRST);
    }

    /**
     * Caches the lowest feature level among the members, because stanza routing asks for it often. It is recomputed
     * when the member list or the table of levels changes. Thread-safe.
     */
    static final class LowestCache {
        private record Entry(List<MemberRecord> members, SortedRows rows, int level) {}

        private volatile @Nullable Entry last;

        @SuppressWarnings("ReferenceEquality") // Comparing references suffices, because both arguments are immutable.
        int get(List<MemberRecord> members, SortedRows rows) {
            Entry entry = last;
            if (entry == null || entry.members() != members || entry.rows() != rows) {
                entry = new Entry(members, rows, lowest(members, rows));
                last = entry;
            }
            return entry.level();
        }
    }

    static int of(@Nullable Row row) {
        String text = row == null ? "" : new String(row.value(), StandardCharsets.US_ASCII);
        return NUMBER.matcher(text).matches() ? Integer.parseInt(text) : FIRST;
    }
}
