package org.trestle.xmpp.session;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.xmpp.session.SessionLifecycle.Connection;
import org.trestle.xmpp.session.SessionLifecycle.Event;
import org.trestle.xmpp.session.SessionLifecycle.Ownership;
import org.trestle.xmpp.session.SessionLifecycle.Phase;
import org.trestle.xmpp.session.SessionLifecycle.State;

final class SessionLifecycleTest {
    @ParameterizedTest
    @CsvSource({
        "ESTABLISH ESTABLISH, ESTABLISHED, LOCAL, ATTACHED",
        "SUSPEND ESTABLISH DETACH ATTACH, ESTABLISHED, SUSPENDED, ATTACHED",
        "MOVE SUSPEND, RESTORING, MOVED, ATTACHED",
        "BEGIN_DISCONNECT, RESTORING, LOCAL, DISCONNECTING",
        "BEGIN_DISCONNECT END_DISCONNECT, RESTORING, LOCAL, ATTACHED",
        "BEGIN_DISCONNECT DETACH END_DISCONNECT, RESTORING, LOCAL, DETACHED",
        "DETACH BEGIN_DISCONNECT END_DISCONNECT, RESTORING, LOCAL, DETACHED"
    })
    void eventsLeadToAState(String events, Phase phase, Ownership ownership, Connection connection) {
        State state = new State(Phase.RESTORING, Ownership.LOCAL, Connection.ATTACHED);
        for (String event : events.split(" ")) {
            state = state.next(Event.valueOf(event));
        }
        assertEquals(new State(phase, ownership, connection), state);
    }
}
