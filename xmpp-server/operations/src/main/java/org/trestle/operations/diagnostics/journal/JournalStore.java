package org.trestle.operations.diagnostics.journal;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;

/**
 * The journal entries that this node knows, without duplicates. The oldest entries of a kind are evicted when that kind
 * exceeds its limit. Thread-safe.
 */
final class JournalStore {
    /**
     * The maximum number of journal entries for Raft terms. The same limit applies separately to the entries for the
     * nodes' periods of service. With one election per minute, the journal covers about eight hours.
     */
    static final int MAX_ENTRIES = 500;

    static final int MAX_MOVES = 2000;

    private static final int MAX_ENDED_CALLS = 200;

    private static final int SLACK = 50;

    private final Map<String, JournalEntry> entries = new HashMap<>();

    /** Adds or merges an entry, and returns whether anything changed. */
    boolean add(JournalEntry entry) {
        synchronized (entries) {
            JournalEntry before = entries.get(entry.key());
            JournalEntry now = before == null ? entry : before.merge(entry);
            if (now.equals(before)) {
                return false;
            }
            entries.put(now.key(), now);
            if (before == null) {
                limit(LeaderElectionJournalEntry.class, MAX_ENTRIES);
                limit(NodeUptimeJournalEntry.class, MAX_ENTRIES);
                limit(BridgeFailoverJournalEntry.class, MAX_MOVES);
                limit(EndedCallsJournalEntry.class, MAX_ENDED_CALLS);
                limit(NodeDrainJournalEntry.class, MAX_ENTRIES);
            }
            return true;
        }
    }

    private void limit(Class<? extends JournalEntry> kind, int max) {
        if (entries.size() <= max
                || entries.values().stream().filter(kind::isInstance).count() <= max + SLACK) {
            return;
        }
        List<JournalEntry> old = entries.values().stream()
                .filter(kind::isInstance)
                .sorted(Comparator.comparing(JournalEntry::at).reversed())
                .skip(max)
                .toList();
        old.forEach(entry -> entries.remove(entry.key()));
    }

    /** Returns whether the journal records that this node has ever been up. */
    boolean knows(NodeId node) {
        return all().stream()
                .anyMatch(entry -> entry instanceof NodeUptimeJournalEntry run
                        && run.node().equals(node.value()));
    }

    /** Returns why the node's latest epoch ended, or null if no end is recorded. */
    @Nullable
    NodeDownReason ending(NodeId node) {
        synchronized (entries) {
            return entries.values().stream()
                    .filter(NodeUptimeJournalEntry.class::isInstance)
                    .map(NodeUptimeJournalEntry.class::cast)
                    .filter(run -> run.node().equals(node.value()))
                    .max(Comparator.comparingLong(NodeUptimeJournalEntry::epoch))
                    .map(NodeUptimeJournalEntry::reason)
                    .orElse(null);
        }
    }

    /** Returns a call bridge's latest entry if that has left it without a connection, and otherwise null. */
    @Nullable
    BridgeFailoverJournalEntry openLoss(String jid) {
        synchronized (entries) {
            return entries.values().stream()
                    .filter(BridgeFailoverJournalEntry.class::isInstance)
                    .map(BridgeFailoverJournalEntry.class::cast)
                    .filter(move -> move.jid().equals(jid))
                    .max(Comparator.comparing(JournalEntry::at).thenComparing(JournalEntry::key))
                    .filter(move -> move.to() == null)
                    .orElse(null);
        }
    }

    void clear() {
        synchronized (entries) {
            entries.clear();
        }
    }

    /** Returns all entries, the oldest first. */
    List<JournalEntry> all() {
        synchronized (entries) {
            return entries.values().stream()
                    .sorted(Comparator.comparing(JournalEntry::at).thenComparing(JournalEntry::key))
                    .toList();
        }
    }

    List<List<String>> rows() {
        return all().stream().map(JournalEntry::row).toList();
    }

    /** Adds encoded entries, and returns whether anything changed. */
    boolean add(List<List<String>> rows) {
        return rows.stream()
                        .flatMap(row -> Stream.ofNullable(JournalEntry.of(row)))
                        .filter(this::add)
                        .count()
                > 0;
    }
}
