package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A journal entry which records that a call bridge has lost its connection to a node, and where it continued.
 *
 * @param change an ID for this event that is the same on all nodes; it consists of the Raft log indexes at which the
 *     old and the new connection were registered
 * @param to the new node, or null if the call bridge has no connection left
 * @param outage how long the call bridge had no connection
 */
public record BridgeFailoverJournalEntry(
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

    /** Returns the prefix of {@link #change} that identifies the lost connection. */
    String lostConnection() {
        return change.substring(0, change.indexOf('>') + 1);
    }

    /** Returns when the call bridge lost its last connection, or null if it has kept another one. */
    public @Nullable Instant disconnectedAt() {
        return to == null ? at : outage == null ? null : at.minus(outage);
    }

    /** Returns whether the call bridge had a newer connection, which was already receiving its stanzas. */
    public boolean isOfSpareConnection() {
        int arrow = change.indexOf('>');
        return disconnectedAt() == null
                && Long.parseLong(change.substring(0, arrow)) < Long.parseLong(change.substring(arrow + 1));
    }

    @Override
    public List<String> row() {
        return List.of(KIND, jid, change, at.toString(), from, JournalEntry.text(to), JournalEntry.text(outage));
    }

    static BridgeFailoverJournalEntry of(List<String> row) {
        return new BridgeFailoverJournalEntry(
                row.get(1),
                row.get(2),
                Instant.parse(row.get(3)),
                row.get(4),
                JournalEntry.name(row.get(5)),
                JournalEntry.millis(row.get(6)));
    }
}
