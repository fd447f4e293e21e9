package org.trestle.deploy.history;

import java.util.HashMap;
import java.util.Map;
import org.trestle.deploy.history.Event.What;

/**
 * No client receives a message twice. There is one exception, which is counted: a client that loses its session and
 * logs in again may receive unacknowledged messages again, because the server cannot know that they were delivered
 * (XEP-0198).
 */
final class NothingTwice extends Rule {
    private final Map<Copy, Event> arrived = new HashMap<>();
    /** For each client, the event that began its current session. */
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
            default -> {} // The room history may repeat messages that the client has already received.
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

    /** Returns the number of duplicates covered by the exception. */
    int excused() {
        return excused;
    }
}
