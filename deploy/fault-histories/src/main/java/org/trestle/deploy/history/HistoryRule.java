package org.trestle.deploy.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.trestle.deploy.history.HistoryEvent.EventType;

/**
 * A property that every history must satisfy. A rule receives all events in order, followed by a call to {@link #end}.
 */
abstract class HistoryRule {
    /** The maximum number of stored violations. Further ones usually have the same cause. */
    private static final int MAX_VIOLATIONS = 1_000;

    /**
     * @param reason a sentence that describes the violation
     * @param lines the events that demonstrate it
     */
    record Violation(String reason, List<HistoryEvent> lines) {}

    private final String description;
    private final List<Violation> violations = new ArrayList<>();
    private final List<Violation> exemptions = new ArrayList<>();
    private int count;
    private int exempted;

    /** @param description the property, as a sentence without a final period */
    HistoryRule(String description) {
        this.description = description;
    }

    abstract void accept(HistoryEvent event);

    /** Performs the checks that need the complete history. */
    void end() {}

    final void reportViolation(String reason, HistoryEvent... lines) {
        if (count++ < MAX_VIOLATIONS) {
            violations.add(violation(reason, lines));
        }
    }

    /** Records a violation that a documented exception covers. It is counted, but does not break the rule. */
    final void reportExemption(String reason, HistoryEvent... lines) {
        if (exempted++ < MAX_VIOLATIONS) {
            exemptions.add(violation(reason, lines));
        }
    }

    private static Violation violation(String reason, HistoryEvent... lines) {
        return new Violation(
                reason,
                List.of(lines).stream()
                        .sorted(Comparator.comparingLong(HistoryEvent::line))
                        .toList());
    }

    int exempted() {
        return exempted;
    }

    List<Violation> exemptions() {
        return exemptions;
    }

    String description() {
        return description;
    }

    int count() {
        return count;
    }

    List<Violation> violations() {
        return violations;
    }

    /** Returns whether an event of this type means that a client received something from a node. */
    static boolean isAnswer(EventType type) {
        return switch (type) {
            case BINDS, RESUMES, ACKED, GETS, GETS_LATE, RETURNED, HEARS, READS_UP, ANSWERED -> true;
            default -> false;
        };
    }
}
