package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks that writes are durable. Once a value was acknowledged or returned by a read, every later read on any node
 * must include it. A single operator writes and reads sequentially. After a rollback to a backup, reads need to include
 * only the values that were acknowledged or read before the backup began.
 */
final class DurabilityRule extends HistoryRule {
    private final NavigableMap<Long, HistoryEvent> known = new TreeMap<>();
    private final Map<Long, HistoryEvent> missed = new HashMap<>();

    private Set<Long> backedUp = Set.of();
    private long lastAttempt;

    /**
     * The highest test value that a rollback to a backup may have discarded. The test writes consecutive numbers as its
     * values. Later reads may or may not return a value up to this one, so such values are not added to {@link #known}.
     */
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
        NumberRangeSet ranges = NumberRangeSet.parse(event.argument(0));
        known.forEach((number, origin) -> {
            if (!ranges.contains(number) && missed.putIfAbsent(number, event) == null) {
                reportViolation("value " + number + " is not on " + event.node(), origin, event);
            }
        });
        ranges.forEach(number -> learn(number, event));
    }
}
