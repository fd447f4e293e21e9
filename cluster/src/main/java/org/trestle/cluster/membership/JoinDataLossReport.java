package org.trestle.cluster.membership;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The rows that a node would lose by joining a cluster, by table. Its description for the operator counts all rows and
 * names the first few. Not thread-safe.
 */
final class JoinDataLossReport {
    private static final int MAX_NAMED_KEYS = 5;

    private final Map<String, List<String>> keys = new TreeMap<>();

    void add(String table, List<String> missing) {
        if (!missing.isEmpty()) {
            keys.computeIfAbsent(table, name -> new ArrayList<>()).addAll(missing);
        }
    }

    boolean none() {
        return keys.isEmpty();
    }

    @Override
    public String toString() {
        List<String> parts = new ArrayList<>();
        keys.forEach((table, missing) -> parts.add(missing.size() + " of " + table + " ("
                + String.join(", ", missing.subList(0, Math.min(MAX_NAMED_KEYS, missing.size())))
                + (missing.size() > MAX_NAMED_KEYS ? ", …" : "") + ")"));
        return String.join(", ", parts);
    }
}
