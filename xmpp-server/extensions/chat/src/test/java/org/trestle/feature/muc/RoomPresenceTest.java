package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.codes;
import static org.trestle.server.RoomClients.enter;
import static org.trestle.server.RoomClients.in;
import static org.trestle.server.RoomClients.item;
import static org.trestle.server.RoomClients.x;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** Tests an occupant's self-presence. */
final class RoomPresenceTest extends RoomFixture {
    private Stanza daveSends(Presence.Type type, String nick, String id, Element... content) throws Exception {
        return reads(dave.send(new Presence(type, in(nick), null, id, null, Payload.of(content))), "code='110'");
    }

    @Test
    void onlyTheJoiningUserGetsTheNonAnonymousWarning() throws Exception {
        assertDone(setting("whois", "anyone"));
        assertEquals(List.of("100", "110"), codes(daveSends(Presence.Type.AVAILABLE, "dave", "in", x())));
        assertEquals(List.of(), codes(reads(bob, "dave@")));
        assertEquals(List.of("110"), codes(daveSends(Presence.Type.AVAILABLE, "dave", "away")));
    }

    @Test
    void nicknameChangeKeepsTheRole() throws Exception {
        enter(bob, "robert");
        assertEquals("participant", item(reads(carol, "code='303'"), "role"));
    }

    @Test
    void presenceIdIsReflectedOnlyToItsSender() throws Exception {
        assertEquals("in", daveSends(Presence.Type.AVAILABLE, "dave", "in", x()).id());
        assertEquals("away", daveSends(Presence.Type.AVAILABLE, "dave", "away").id());
        assertEquals("out", daveSends(Presence.Type.UNAVAILABLE, "dave", "out").id());
        for (int i = 0; i < 3; i++) {
            assertNull(bob.expect().id());
        }
    }

    @Test
    void joinErrorContainsTheMucElement() throws Exception {
        Stanza refusal = enter(dave, "bob").expect();
        assertRefused(Condition.CONFLICT, refusal);
        assertNotNull(refusal.child("x", MUC));
    }
}
