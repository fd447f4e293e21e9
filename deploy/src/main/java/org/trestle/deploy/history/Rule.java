package org.trestle.deploy.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.trestle.deploy.history.Event.What;

/**
 * A property that every history must satisfy. A rule receives all events in order, followed by a call to {@link #end}.
 */
abstract class Rule {
    /** The maximum number of stored violations. Further ones usually have the same cause. */
    private static final int KEPT = 20;

    /**
     * @param why a sentence that describes the violation
     * @param lines the events that demonstrate it
     */
    record Violation(String why, List<Event> lines) {}

    private final String words;
    private final List<Violation> violations = new ArrayList<>();
    private int count;

    /** @param words the property, as a sentence without a final period */
    Rule(String words) {
        this.words = words;
    }

    abstract void take(Event event);

    /** Performs the checks that need the complete history. */
    void end() {}

    final void broken(String why, Event... lines) {
        if (count++ < KEPT) {
            violations.add(new Violation(
                    why,
                    List.of(lines).stream()
                            .sorted(Comparator.comparingLong(Event::line))
                            .toList()));
        }
    }

    String words() {
        return words;
    }

    int count() {
        return count;
    }

    List<Violation> violations() {
        return violations;
    }

    /** Returns whether the event is a client's receipt of output from a node. */
    static boolean isAnswer(What what) {
        return switch (what) {
            case BINDS, RESUMES, ACKED, GETS, GETS_LATE, RETURNED, HEARS, READS_UP, ANSWERED -> true;
            default -> false;
        };
    }
}
