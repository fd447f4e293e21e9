package org.trestle.cluster.state;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;

/**
 * What members of different releases all understand. A release that brings a kind of command, other {@link Limits}, or frames that
 * others have to know, has the next level, and uses what is new only while {@link ClusterState#level} is as high: an older member would decide otherwise. A member that
 * says nothing has the first level.
 */
final class Levels {
    /** Sessions can wait for their clients, and move ({@link StateHeirs}). */
    static final int HEIRS = 2;

    /** Of this release. */
    static final int OWN = Cluster.RESOURCE_LIMITS;

    private static final int FIRST = 1;
    private static final String PREFIX = "level/";

    private Levels() {}

    static String key(NodeId member) {
        return PREFIX + member;
    }

    /** Adds what the others have to know of a member with this level; false when they know it. */
    static boolean say(Change.Builder change, SortedRows rows, NodeId member, int level) {
        if (of(rows.get(key(member))) == level) {
            return false;
        }
        change.put(StateBudget.TABLE, key(member), Integer.toString(level).getBytes(StandardCharsets.US_ASCII));
        return true;
    }

    /** The lowest of these members. */
    static int least(List<MemberRecord> members, SortedRows rows) {
        return members.stream()
                .mapToInt(member -> of(rows.get(key(member.id()))))
                .min()
                .orElse(FIRST);
    }

    static int of(@Nullable Row row) {
        String text = row == null ? "" : new String(row.value(), StandardCharsets.US_ASCII);
        return text.matches("[1-9][0-9]{0,5}") ? Integer.parseInt(text) : FIRST;
    }
}
