package org.trestle.xmpp.session;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;

final class RebindOrderGuardTest {
    private static final Jid BOB = Jid.of("bob@trestle.test/b");
    private static final Jid ALICE = Jid.of("alice@trestle.test/a");
    private static final Message LIVE = Message.of(Message.Type.CHAT, BOB, ALICE);
    private static final Message DELAYED = Message.of(
            Message.Type.CHAT, BOB, ALICE, Element.of("delay", "urn:xmpp:delay").build());

    private final RebindOrderGuard guard = new RebindOrderGuard(0);

    @Test
    void aForwardedMessageAfterADirectOneIsOvertakenUnlessItIsDelayed() {
        assertFalse(guard.isOvertaken(LIVE, 1));
        assertTrue(guard.isOvertaken(LIVE, 2));
        assertFalse(guard.isOvertaken(DELAYED, 2));
    }

    @Test
    void onlyAForwardedStanzaMayBeBehindItsSendersArchivedMessage() {
        assertFalse(guard.mayBeBehindLog(LIVE, 2));
        guard.deliveredFromLog(LIVE);
        assertTrue(guard.mayBeBehindLog(LIVE, 2));
        assertFalse(guard.mayBeBehindLog(LIVE, 1));
        assertFalse(guard.mayBeBehindLog(Message.of(Message.Type.CHAT, ALICE, BOB), 2));
    }

    @Test
    void aReroutedMessageDoesNotOvertakeOneThatWasBufferedDuringTheFailover() {
        assertFalse(guard.isOvertaken(DELAYED, 2));
        assertFalse(guard.isOvertaken(LIVE, 3));
    }
}
