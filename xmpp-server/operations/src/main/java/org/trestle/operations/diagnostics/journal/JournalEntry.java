package org.trestle.operations.diagnostics.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An event in the cluster. Several nodes observe the same event, each with different details, and their entries are
 * merged.
 */
sealed interface JournalEntry
        permits LeaderElectionJournalEntry,
                NodeUptimeJournalEntry,
                BridgeFailoverJournalEntry,
                EndedCallsJournalEntry,
                NodeDrainJournalEntry {
    /** Identifies the event. The key is the same on all nodes. */
    String key();

    /** Returns the time at which the event was first observed. */
    Instant at();

    /** Merges this entry with {@code other}, which has the same key. */
    JournalEntry merge(JournalEntry other);

    /** Encodes the entry. The first element is its kind. */
    List<String> row();

    /** Decodes an entry, or returns null if this version does not know its kind. */
    static @Nullable JournalEntry of(List<String> row) {
        return switch (row.get(0)) {
            case LeaderElectionJournalEntry.KIND -> LeaderElectionJournalEntry.of(row);
            case NodeUptimeJournalEntry.KIND -> NodeUptimeJournalEntry.of(row);
            case BridgeFailoverJournalEntry.KIND -> BridgeFailoverJournalEntry.of(row);
            case EndedCallsJournalEntry.KIND -> EndedCallsJournalEntry.of(row);
            case NodeDrainJournalEntry.KIND -> NodeDrainJournalEntry.of(row);
            default -> null;
        };
    }

    static String text(@Nullable Object value) {
        return value instanceof Duration time ? Long.toString(time.toMillis()) : value == null ? "" : value.toString();
    }

    static @Nullable String name(String text) {
        return text.isEmpty() ? null : text;
    }

    static @Nullable Instant moment(String text) {
        return text.isEmpty() ? null : Instant.parse(text);
    }

    static @Nullable Duration millis(String text) {
        return text.isEmpty() ? null : Duration.ofMillis(Long.parseLong(text));
    }
}
