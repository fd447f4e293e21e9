package org.trestle.feature.muc.vcard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.ROOM;
import static org.trestle.server.RoomClients.codes;
import static org.trestle.server.RoomClients.enter;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** Tests room avatars (XEP-0486). */
final class RoomVCardTest extends RoomFixture {
    private static final String EMPTY = "<vCard xmlns='vcard-temp'/>";

    private static String card(String picture, int times) {
        return "<vCard xmlns='vcard-temp'>" + ("<PHOTO><BINVAL>" + picture + "</BINVAL></PHOTO>").repeat(times)
                + "</vCard>";
    }

    @Test
    void vCardIsVisibleOnEveryNodeUntilRemoved() throws Exception {
        assertHas("vcard-temp", last(ask(dave, Iq.Type.GET, "conference.trestle.test", INFO)));
        assertDone(set(alice, card("YW\n Jj", 1)));
        assertEquals(List.of("104"), codes(bob.expect()));
        assertEquals(
                List.of(Element.parse(card("YW\n Jj", 1))), get(dave, EMPTY).children());
        assertHas("<value>a9993e364706816aba3e25717850c26c9cd0d89d</value>", get(dave, INFO)); // The hash of "abc".
        assertDone(set(alice, EMPTY));
        assertHas(EMPTY, get(dave, EMPTY));
        assertLacks("avatarhash", get(dave, INFO));
    }

    @Test
    void refusesNonOwnersAndInvalidVCards() throws Exception {
        assertDone(set(alice, admin("<item affiliation='admin' jid='bob@trestle.test'/>")));
        assertRefused(Condition.FORBIDDEN, set(bob, card("YWJj", 1)));
        assertRefused(Condition.NOT_ACCEPTABLE, set(alice, card("YWJj".repeat(33_000), 1)));
        assertRefused(Condition.NOT_ACCEPTABLE, set(alice, card("YWJj", 5)));
        assertRefused(Condition.BAD_REQUEST, set(alice, card("?", 1)));
        assertHas(EMPTY, get(dave, EMPTY));
    }

    @Test
    void vCardIsDeletedWithTheRoom() throws Exception {
        assertDone(set(alice, card("YWJj", 1)));
        assertEquals(1, cluster.node(1).tables.rows("of-room.vcard").size());
        assertDone(set(alice, "<query xmlns='" + MUC + "#owner'><destroy/></query>"));
        assertEquals(List.of(), cluster.node(1).tables.rows("of-room.vcard"));
        assertRefused(Condition.ITEM_NOT_FOUND, get(dave, EMPTY));
    }

    @Test
    void avatarsLeaveMemoryForOccupants() throws Exception {
        String large = card("YWJj".repeat(32_000), 1);
        Stanza answer = set(alice, large);
        for (int i = 0; i < 100 && !answer.isError(); i++) {
            alice.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(i + ROOM + "/alice")));
            answer = last(ask(alice, Iq.Type.SET, i + ROOM, large));
        }
        assertRefused(Condition.RESOURCE_CONSTRAINT, answer);
        assertDone(enter(dave, "dave").expect());
        assertDone(set(alice, EMPTY));
    }
}
