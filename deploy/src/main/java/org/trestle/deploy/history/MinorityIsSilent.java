package org.trestle.deploy.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A node without a quorum does not answer a request, or deliver a message, that was sent after its lease expired. The lease, in
 * milliseconds, is the second word of the line that begins the fault. Times of sending are compared, so late delivery breaks nothing.
 */
final class MinorityIsSilent extends Rule {
    private record Late(Event cut, long sentMicros, Event answer) {}

    private final Map<String, Event> isolated = new HashMap<>();
    private final Map<Letter, Long> sent = new HashMap<>();
    private final List<Late> late = new ArrayList<>();
    private final Stalls stalls = new Stalls();

    MinorityIsSilent() {
        super("a node without a quorum serves no client after its lease");
    }

    private static long limit(Event cut) {
        return cut.micros() + 1000 * Long.parseLong(cut.word(1));
    }

    @Override
    void take(Event event) {
        stalls.take(event);
        switch (event.what()) {
            case BEGINS -> {
                sent.clear(); // Earlier messages were sent within the lease.
                if (event.words().size() > 1) {
                    isolated.put(event.node(), event);
                }
            }
            case ENDS -> isolated.remove(event.node());
            case SENDS -> sent.put(Letter.of(event), event.micros());
            case BINDS, RESUMES, ANSWERED -> check(event, event.askedMicros());
            case ACKED, GETS, GETS_LATE, HEARS -> check(event, sent.getOrDefault(Letter.of(event), 0L));
            default -> {}
        }
    }

    private void check(Event answer, long sentMicros) {
        Event cut = isolated.get(answer.node());
        if (cut != null && sentMicros > limit(cut)) {
            late.add(new Late(cut, sentMicros, answer));
        }
    }

    @Override
    void end() {
        for (Late each : late) {
            // On a paused machine the node may also have read its last heartbeat late.
            if (stalls.isAfter(each.sentMicros, limit(each.cut))) {
                broken(
                        each.answer.node() + " served " + each.answer.who() + " a stanza that was sent "
                                + (each.sentMicros - each.cut.micros()) / 1000 + " ms after the node was cut off",
                        each.cut,
                        each.answer);
            }
        }
    }
}
