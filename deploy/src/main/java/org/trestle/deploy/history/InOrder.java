package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.trestle.deploy.history.Event.What;

/**
 * Every recipient receives one sender's messages in the order in which they were sent. A message sent before the
 * recipient's session began may arrive later with a delay stamp, because it was in flight to the previous session.
 */
final class InOrder extends Rule {

    /** A sender, the user or room that it addresses, and one recipient. */
    private record Way(String from, String to, String reader) {}

    /** @param origin the event in which the message was sent */
    private record Arrival(Event origin, Event event) {}

    private final Map<Letter, Event> sent = new HashMap<>();
    private final Set<Copy> arrived = new HashSet<>();
    /** For each route, the most recently sent message that has arrived. */
    private final Map<Way, Arrival> newest = new HashMap<>();
    /** For each client, the event that began its current session. */
    private final Map<String, Event> sessions = new HashMap<>();

    InOrder() {
        super("messages of one sender arrive in order");
    }

    @Override
    void take(Event event) {
        switch (event.what()) {
            case BINDS -> sessions.put(event.who(), event);
            case SENDS -> sent.put(Letter.of(event), event);
            case GETS, GETS_LATE, HEARS -> arrive(event);
            default -> {}
        }
    }

    private void arrive(Event event) {
        if (!arrived.add(Copy.of(event))) {
            return; // {@link NothingTwice} reports duplicates.
        }
        Letter letter = Letter.of(event);
        Event origin = sent.get(letter);
        if (origin == null) {
            broken(event.who() + " got what nobody has sent", event);
            return;
        }
        Event session = sessions.get(event.who());
        if (event.what() == What.GETS_LATE && session != null && session.line() > origin.line()) {
            return;
        }
        Way way = new Way(letter.from(), letter.to(), event.who());
        Arrival before = newest.get(way);
        if (before == null || before.origin.line() <= origin.line()) {
            newest.put(way, new Arrival(origin, event));
        } else {
            broken(
                    event.who() + " got " + letter.number() + " from " + letter.from() + " after "
                            + Letter.of(before.event).number() + ", which was sent later",
                    origin,
                    before.origin,
                    before.event,
                    event);
        }
    }
}
