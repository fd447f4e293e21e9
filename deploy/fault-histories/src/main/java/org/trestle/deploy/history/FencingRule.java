package org.trestle.deploy.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks that an isolated node stops serving clients when its lease expires. The node must not answer a request or
 * deliver a message that was sent after the expiry. Only the send time counts, so the late delivery of an earlier
 * message is no violation. The lease duration, in milliseconds, is the second argument of the event that begins the
 * fault.
 */
final class FencingRule extends HistoryRule {
    private record Late(HistoryEvent cut, long sentMicros, HistoryEvent answer) {}

    private final Map<String, HistoryEvent> isolated = new HashMap<>();
    private final Map<MessageKey, Long> sent = new HashMap<>();
    private final List<Late> late = new ArrayList<>();
    private final HistoryRecorderPauseTracker stalls = new HistoryRecorderPauseTracker();

    FencingRule() {
        super("a node without a quorum serves no client after its lease");
    }

    private static long limit(HistoryEvent cut) {
        return cut.micros() + 1000 * Long.parseLong(cut.argument(1));
    }

    @Override
    void accept(HistoryEvent event) {
        stalls.accept(event);
        switch (event.type()) {
            case BEGINS -> {
                sent.clear(); // Messages sent before the fault cannot violate the rule, so forget them.
                if (event.arguments().size() > 1) {
                    isolated.put(event.node(), event);
                }
            }
            case ENDS -> isolated.remove(event.node());
            case SENDS -> sent.put(MessageKey.of(event), event.micros());
            case BINDS, RESUMES, ANSWERED -> check(event, event.requestMicros());
            case ACKED, GETS, GETS_LATE, HEARS -> check(event, sent.getOrDefault(MessageKey.of(event), 0L));
            default -> {}
        }
    }

    private void check(HistoryEvent answer, long sentMicros) {
        HistoryEvent cut = isolated.get(answer.node());
        if (cut != null && sentMicros > limit(cut)) {
            late.add(new Late(cut, sentMicros, answer));
        }
    }

    @Override
    void end() {
        for (Late each : late) {
            // Report a violation only if a pause of the test host cannot explain the late stanza. A paused node may
            // read its last heartbeat late, and its lease then legitimately ends later.
            if (stalls.isAfter(each.sentMicros, limit(each.cut))) {
                reportViolation(
                        each.answer.node() + " served " + each.answer.actor() + " a stanza that was sent "
                                + (each.sentMicros - each.cut.micros()) / 1000 + " ms after the node was cut off",
                        each.cut,
                        each.answer);
            }
        }
    }
}
