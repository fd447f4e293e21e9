package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * A value that was acknowledged, or that any node has returned once, is returned by every node afterwards. A single
 * operator writes and reads sequentially. A rollback discards the values that were not known when the backup began.
 */
final class DurabilityRule extends HistoryRule {
    private final NavigableMap<Long, HistoryEvent> known = new TreeMap<>();
    private final Map<Long, HistoryEvent> missed = new HashMap<>();

    private Set<Long> backedUp = Set.of();
    private long lastAttempt;

    /** Values up to this number may have been discarded by a rollback, unless they are known already. */
    private long uncertainThrough;

    DurabilityRule() {
        super("an acknowledged setting is visible on every node");
    }

    @Override
    void accept(HistoryEvent event) {
        switch (event.type()) {
            case WRITES -> lastAttempt = Long.parseLong(event.argument(0));
            case WROTE -> learn(Long.parseLong(event.argument(0)), event);
            case BACKS_UP -> backedUp = Set.copyOf(known.keySet());
            case ROLLS_BACK -> {
                known.keySet().retainAll(backedUp);
                uncertainThrough = Long.MAX_VALUE;
            }
            case ROLLED_BACK -> uncertainThrough = lastAttempt;
            case READS -> read(event);
            default -> {}
        }
    }

    private void learn(long number, HistoryEvent event) {
        if (number > uncertainThrough) {
            known.putIfAbsent(number, event);
        }
    }

    private void read(HistoryEvent event) {
        Ranges ranges = Ranges.parse(event.argument(0));
        known.forEach((number, origin) -> {
            if (!ranges.contains(number) && missed.putIfAbsent(number, event) == null) {
                reportViolation("value " + number + " is not on " + event.node(), origin, event);
            }
        });
        ranges.forEach(number -> learn(number, event));
    }
}
