package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.Map;
import org.trestle.deploy.history.Event.What;

/**
 * Nobody gets a message twice. One exception, which is counted: who has lost his session and logs in anew may get once more what he had
 * not confirmed, for the server cannot know that he has it (XEP-0198).
 */
final class NothingTwice extends Rule {
    private final Map<Copy, Event> arrived = new HashMap<>();
    /** Where the session of each began. */
    private final Map<String, Event> sessions = new HashMap<>();

    private final Confirmed confirmed = new Confirmed();
    private int excused;

    NothingTwice() {
        super("no message is delivered twice");
    }

    @Override
    void take(Event event) {
        confirmed.take(event);
        switch (event.what()) {
            case BINDS -> sessions.put(event.who(), event);
            case GETS, GETS_LATE, HEARS -> arrive(event);
            default -> {} // what was said in a room before one came may be known to him
        }
    }

    private void arrive(Event event) {
        Event first = arrived.putIfAbsent(Copy.of(event), event);
        if (first == null) {

            return;
        }
        if (isUnconfirmed(first, event)) {
            excused++;
        } else {
            broken(event.who() + " got " + Letter.of(event) + " twice", first, event);
        }
    }

    private boolean isUnconfirmed(Event first, Event again) {
        Event session = sessions.get(again.who());
        return session != null
                && session.line() > first.line()
                && again.what() == What.GETS_LATE
                && !confirmed.has(first);
    }

    /** How many came twice for that reason. */
    int excused() {
        return excused;
    }
}
