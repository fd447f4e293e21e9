package org.trestle.xmpp.handover;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The result of the handover to one instance, in the whole cluster. It is complete for a minute after the handover.
 *
 * @param outcomes the number of participants with each outcome
 * @param waiting the participants whose outcome is still open
 */
public record HandoverReport(Map<HandoverOutcome, Integer> outcomes, int waiting) {
    static HandoverReport of(List<CallRecord> calls, String instance) {
        Map<HandoverOutcome, Integer> outcomes = new EnumMap<>(HandoverOutcome.class);
        int waiting = 0;
        for (CallRecord call : calls) {
            for (Seat seat : call.seats()) {
                if (isUndecided(call, seat, instance)) {
                    waiting++;
                } else if (seat.outcomeInstance.equals(instance)) {
                    outcomes.merge(seat.outcome, 1, Integer::sum);
                }
            }
        }
        return new HandoverReport(outcomes, waiting);
    }

    static boolean isUndecided(CallRecord call, Seat seat, String successor) {
        return seat.isAwaitedBy(successor) || seat.hasOtherRole() || (seat.isPresent() && !call.isOpenAt(successor));
    }

    public int total() {
        return waiting + outcomes.values().stream().mapToInt(Integer::intValue).sum();
    }

    public int takenBack() {
        return count(HandoverOutcome.TAKEN_BACK) + count(HandoverOutcome.PROMOTED) + count(HandoverOutcome.LOWER_ROLE);
    }

    private int count(HandoverOutcome outcome) {
        return outcomes.getOrDefault(outcome, 0);
    }

    public boolean hasTakenAllBack() {
        return takenBack() == total();
    }

    /** Returns one line for the operator. */
    public String summary() {
        List<String> parts = new ArrayList<>();
        parts.add("participants taken back: " + takenBack() + " of " + total());
        if (count(HandoverOutcome.PROMOTED) > 0) {
            parts.add("made the moderator of a call that had none: " + count(HandoverOutcome.PROMOTED));
        }
        if (count(HandoverOutcome.LOWER_ROLE) > 0) {
            parts.add("with a lower role: " + count(HandoverOutcome.LOWER_ROLE));
        }
        outcomes.forEach((outcome, count) -> {
            if (outcome.isRemoval()) {
                parts.add("removed: " + count + " (" + outcome.reason() + ")");
            }
        });
        if (waiting > 0) {
            parts.add("still waiting: " + waiting);
        }
        return String.join("; ", parts);
    }
}
