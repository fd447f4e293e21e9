package org.trestle.operations.diagnostics.journal;

import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * A journal entry for the participants that one node has removed from their calls. Only the node of a session observes its removal, so the
 * {@link Timeline} adds the entries of all nodes.
 *
 * @param node the node's ID
 */
record EndedCallsJournalEntry(String node, EndedCalls ended) implements JournalEntry {
    static final String KIND = "calls";

    @Override
    public String key() {
        return String.join(" ", KIND, node, ended.bridge(), at().toString(), ended.cause());
    }

    @Override
    public Instant at() {
        return ended.at();
    }

    /** An entry grows for some seconds. */
    @Override
    public JournalEntry merge(JournalEntry other) {
        return ((EndedCallsJournalEntry) other).ended.participants() > ended.participants() ? other : this;
    }

    @Override
    public List<String> row() {
        return Stream.concat(
                        Stream.of(
                                KIND,
                                node,
                                ended.bridge(),
                                at().toString(),
                                ended.cause(),
                                Integer.toString(ended.callCount()),
                                Integer.toString(ended.participants())),
                        ended.calls().stream())
                .toList();
    }

    static EndedCallsJournalEntry of(List<String> row) {
        return new EndedCallsJournalEntry(
                row.get(1),
                new EndedCalls(
                        row.get(2),
                        Instant.parse(row.get(3)),
                        row.get(4),
                        List.copyOf(row.subList(7, row.size())),
                        Integer.parseInt(row.get(5)),
                        true,
                        Integer.parseInt(row.get(6))));
    }
}
