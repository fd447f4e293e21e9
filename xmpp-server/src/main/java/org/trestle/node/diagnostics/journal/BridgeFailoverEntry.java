package org.trestle.node.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Records that a call bridge's active connection moved to another node, or was lost.
 *
 * @param change identifies the move on all nodes; it consists of the log indexes of the old and the new connection
 * @param to the new node, or null if no connection was left
 * @param outage how long the call bridge had no connection
 */
record BridgeFailoverEntry(
        String jid,
        String change,
        Instant at,
        String from,
        @Nullable String to,
        @Nullable Duration outage) implements JournalEntry {
    static final String KIND = "bridge";

    @Override
    public String key() {
        return KIND + " " + jid + " " + change;
    }

    @Override
    public JournalEntry merge(JournalEntry other) {
        return other.at().isBefore(at) ? other : this;
    }

    /**
     * Returns whether this entry records the reconnection of the call bridge whose disconnection {@code lost} records.
     */
    boolean follows(BridgeFailoverEntry lost) {
        return to != null && jid.equals(lost.jid) && change.startsWith(lost.change);
    }

    @Override
    public List<String> row() {
        return List.of(KIND, jid, change, at.toString(), from, JournalEntry.text(to), JournalEntry.text(outage));
    }

    static BridgeFailoverEntry of(List<String> row) {
        return new BridgeFailoverEntry(
                row.get(1),
                row.get(2),
                Instant.parse(row.get(3)),
                row.get(4),
                JournalEntry.name(row.get(5)),
                JournalEntry.millis(row.get(6)));
    }
}
