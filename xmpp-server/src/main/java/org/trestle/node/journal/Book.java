package org.trestle.node.journal;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.trestle.cluster.api.NodeId;

/**
 * The journal entries that this node knows, without duplicates. The oldest entries of a kind are evicted when that kind
 * exceeds its limit. Thread-safe.
 */
final class Book {
    /** The limit for leader terms and for node epochs. With one election per minute it is reached in a working day. */
    static final int MOST = 500;

    static final int MOST_MOVES = 2000;

    private static final int SLACK = 50;

    private final Map<String, Entry> entries = new HashMap<>();

    /** Adds or merges an entry, and returns whether anything changed. */
    boolean add(Entry entry) {
        synchronized (entries) {
            Entry before = entries.get(entry.key());
            Entry now = before == null ? entry : before.and(entry);
            if (now.equals(before)) {
                return false;
            }
            entries.put(now.key(), now);
            if (before == null) {
                limit(Term.class, MOST);
                limit(Run.class, MOST);
                limit(Move.class, MOST_MOVES);
            }
            return true;
        }
    }

    private void limit(Class<? extends Entry> kind, int most) {
        if (entries.size() <= most
                || entries.values().stream().filter(kind::isInstance).count() <= most + SLACK) {
            return;
        }
        List<Entry> old = entries.values().stream()
                .filter(kind::isInstance)
                .sorted(Comparator.comparing(Entry::at).reversed())
                .skip(most)
                .toList();
        old.forEach(entry -> entries.remove(entry.key()));
    }

    /** Returns whether the node has served before under its present node ID. */
    boolean knows(NodeId node) {
        return all().stream()
                .anyMatch(entry -> entry instanceof Run run && run.node().equals(node.value()));
    }

    void clear() {
        synchronized (entries) {
            entries.clear();
        }
    }

    /** Returns all entries, the oldest first. */
    List<Entry> all() {
        synchronized (entries) {
            return entries.values().stream()
                    .sorted(Comparator.comparing(Entry::at).thenComparing(Entry::key))
                    .toList();
        }
    }

    List<List<String>> rows() {
        return all().stream().map(Entry::row).toList();
    }

    /** Adds encoded entries, and returns whether anything changed. */
    boolean add(List<List<String>> rows) {
        return rows.stream()
                        .flatMap(row -> Stream.ofNullable(Entry.of(row)))
                        .filter(this::add)
                        .count()
                > 0;
    }
}
