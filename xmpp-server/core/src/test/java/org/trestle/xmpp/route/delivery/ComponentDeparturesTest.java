package org.trestle.xmpp.route.delivery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;

final class ComponentDeparturesTest {
    private static final String BRIDGE = "cb1.trestle.test";

    private final ComponentDepartures departures = new ComponentDepartures();

    private void add(String user, String to) {
        departures.add(new PresenceSenderIdentity(Jid.of(user + "@trestle.test/r"), "s"), Jid.of(to), 1, true);
    }

    @Test
    void oneSenderDisplacesOnlyItsOwnDepartures() {
        add("alice", BRIDGE);
        for (int i = 0; i < 50_000; i++) {
            add("mallory", i + "@cb2.trestle.test");
        }
        assertEquals(1, departures.recentFor(BRIDGE, true).size());
        assertFalse(departures.takeOverflow(BRIDGE));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void anOverflowIsReportedAndTheRestExpiresAfterTheComponentIsBack() {
        for (int i = 0; i < 50_000; i++) {
            add("u" + i, BRIDGE);
        }
        assertTrue(departures.takeOverflow(BRIDGE));
        for (boolean isConnected : List.of(false, true)) {
            for (int second = 0; second <= 30; second++) {
                departures.tick(domain -> isConnected, domain -> 30);
            }
            assertEquals(isConnected, departures.recentFor(BRIDGE, true).isEmpty());
        }
    }
}
