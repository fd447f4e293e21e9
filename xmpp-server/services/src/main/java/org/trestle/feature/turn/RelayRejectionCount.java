package org.trestle.feature.turn;

import java.util.LinkedHashMap;
import java.util.Map;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.journal.RelayUsage;

/** The count of one refusal cause or drop reason. */
record RelayRejectionCount(String label, long count) {

    /** Returns the non-zero counts by label: refusals first, then drops. */
    static Map<String, RelayRejectionCount> of(RelayUsage usage) {
        Map<String, RelayRejectionCount> counts = new LinkedHashMap<>();
        usage.refusals().forEach((refusal, count) -> add(counts, RelayEventLogger.label(refusal), count));
        usage.drops().forEach((drop, count) -> add(counts, drop.label(), count));
        return counts;
    }

    private static void add(Map<String, RelayRejectionCount> counts, String label, long count) {
        if (count > 0) {
            counts.put(label, new RelayRejectionCount(label, count));
        }
    }
}
