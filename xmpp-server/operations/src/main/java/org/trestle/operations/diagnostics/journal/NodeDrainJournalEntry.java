package org.trestle.operations.diagnostics.journal;

import java.time.Instant;
import java.util.List;

/**
 * A journal entry for the start of a node's drain, which disconnects its clients and call bridges.
 *
 * @param version the version of the drain's row, which is the same on all nodes
 */
record NodeDrainJournalEntry(String name, long version, Instant at) implements JournalEntry {
    static final String KIND = "drain";

    @Override
    public String key() {
        return KIND + " " + name + " " + version;
    }

    @Override
    public JournalEntry merge(JournalEntry other) {
        return other.at().isBefore(at) ? other : this;
    }

    @Override
    public List<String> row() {
        return List.of(KIND, name, Long.toString(version), at.toString());
    }

    static NodeDrainJournalEntry of(List<String> row) {
        return new NodeDrainJournalEntry(row.get(1), Long.parseLong(row.get(2)), Instant.parse(row.get(3)));
    }
}
