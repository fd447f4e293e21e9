package org.trestle.xmpp.handover;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.placement.CallPlacement;

/**
 * The result of the handover to one instance, in the whole cluster. It is complete for a minute after the handover.
 *
 * @param outcomes the number of participants with each outcome
 * @param waiting the participants whose outcome is still open
 */
public record HandoverReport(Map<HandoverOutcome, Integer> outcomes, int waiting) {
    /** Reads the current state from this node's tables. */
    public static HandoverReport of(Tables tables, String domain, Lease.Holder successor) {
        return of(CallRecordStore.read(tables, domain), call -> BridgeInstances.idOf(successor.session()));
    }

    /** Reads the state of these calls of a pool at their present owners. */
    public static HandoverReport of(Tables tables, List<CallPlacement> placements) {
        Map<Jid, String> owners = new HashMap<>();
        placements.forEach(each -> owners.put(each.call(), BridgeInstances.idOf(each.term())));
        return of(
                CallRecordStore.read(tables, "").stream()
                        .filter(each -> owners.containsKey(each.call))
                        .toList(),
                call -> Objects.requireNonNull(owners.get(call)));
    }

    static HandoverReport of(List<CallRecord> calls, Function<Jid, String> successors) {
        Map<HandoverOutcome, Integer> outcomes = new EnumMap<>(HandoverOutcome.class);
        int waiting = 0;
        for (CallRecord call : calls) {
            String instance = successors.apply(call.call);
            for (Seat seat : call.seats()) {
                if (seat.isAwaitedBy(instance)
                        || seat.hasOtherRole()
                        || (seat.isPresent() && !call.isOpenAt(instance))) {
                    waiting++;
                } else if (seat.outcomeInstance.equals(instance)) {
                    outcomes.merge(seat.outcome, 1, Integer::sum);
                }
            }
        }
        return new HandoverReport(outcomes, waiting);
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
