package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.Map;
import org.trestle.deploy.history.HistoryEvent.EventType;

/**
 * Checks that no client receives a message twice. One kind of duplicate is counted instead of reported. A client that
 * loses its session and logs in again may receive messages that it had not acknowledged, because the server cannot know
 * that they were delivered (XEP-0198).
 */
final class NoDuplicatesRule extends HistoryRule {
    private final Map<MessageDelivery, HistoryEvent> arrived = new HashMap<>();
    /** For each client, the event that began its current session. */
    private final Map<String, HistoryEvent> sessions = new HashMap<>();

    private final ConfirmedDeliveries confirmed = new ConfirmedDeliveries();

    NoDuplicatesRule() {
        super("no message is delivered twice");
    }

    @Override
    void accept(HistoryEvent event) {
        confirmed.accept(event);
        switch (event.type()) {
            case BINDS -> sessions.put(event.actor(), event);
            case GETS, GETS_LATE, HEARS -> arrive(event);
            default -> {} // Room history is not checked, because it may repeat earlier messages.
        }
    }

    private void arrive(HistoryEvent event) {
        HistoryEvent first = arrived.putIfAbsent(MessageDelivery.of(event), event);
        if (first == null) {

            return;
        }
        if (isUnconfirmed(first, event)) {
            reportExemption(event.actor() + " got " + MessageKey.of(event) + " twice", first, event);
        } else {
            reportViolation(event.actor() + " got " + MessageKey.of(event) + " twice", first, event);
        }
    }

    private boolean isUnconfirmed(HistoryEvent first, HistoryEvent duplicate) {
        HistoryEvent session = sessions.get(duplicate.actor());
        return session != null
                && session.line() > first.line()
                && duplicate.type() == EventType.GETS_LATE
                && !confirmed.has(first);
    }
}
