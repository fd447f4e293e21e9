package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.trestle.deploy.history.HistoryEvent.EventType;

/**
 * Checks that every recipient receives one sender's messages in the order in which they were sent. The exception is a
 * message that was sent before the recipient's current session began. It may have been in flight to the previous
 * session, so it may arrive out of order if it has a delay stamp.
 */
final class OrderingRule extends HistoryRule {

    /** A sender, the user or room that it addresses, and one recipient. */
    private record Route(String from, String to, String reader) {}

    /** @param origin the event that records the sending of the message */
    private record Arrival(HistoryEvent origin, HistoryEvent event) {}

    private final Map<MessageKey, HistoryEvent> sent = new HashMap<>();
    private final Set<MessageDelivery> arrived = new HashSet<>();
    /**
     * For each combination of sender, addressee and recipient, the message with the latest send time among those that
     * have arrived.
     */
    private final Map<Route, Arrival> newest = new HashMap<>();
    /** For each client, the event that began its current session. */
    private final Map<String, HistoryEvent> sessions = new HashMap<>();

    OrderingRule() {
        super("messages of one sender arrive in order");
    }

    @Override
    void accept(HistoryEvent event) {
        switch (event.type()) {
            case BINDS -> sessions.put(event.actor(), event);
            case SENDS -> sent.put(MessageKey.of(event), event);
            case GETS, GETS_LATE, HEARS -> arrive(event);
            default -> {}
        }
    }

    private void arrive(HistoryEvent event) {
        if (!arrived.add(MessageDelivery.of(event))) {
            return; // Ignore a duplicate here; NoDuplicatesRule reports it.
        }
        MessageKey message = MessageKey.of(event);
        HistoryEvent origin = sent.get(message);
        if (origin == null) {
            reportViolation(event.actor() + " received a message that was never sent", event);
            return;
        }
        HistoryEvent session = sessions.get(event.actor());
        if (event.type() == EventType.GETS_LATE && session != null && session.line() > origin.line()) {
            return;
        }
        Route route = new Route(message.from(), message.to(), event.actor());
        Arrival before = newest.get(route);
        if (before == null || before.origin.line() <= origin.line()) {
            newest.put(route, new Arrival(origin, event));
        } else {
            reportViolation(
                    event.actor() + " got " + message.number() + " from " + message.from() + " after "
                            + MessageKey.of(before.event).number() + ", which was sent later",
                    origin,
                    before.origin,
                    before.event,
                    event);
        }
    }
}
