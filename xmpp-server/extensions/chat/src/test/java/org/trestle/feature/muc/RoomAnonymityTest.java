package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.ROOM;
import static org.trestle.server.RoomClients.in;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;

/** A semi-anonymous room discloses real JIDs only to its moderators, and registration bypasses none of its rules. */
final class RoomAnonymityTest extends RoomFixture {
    private static final String MEMBERS = admin("<item affiliation='member'/>");

    private static Stanza register(Peer who, String nick) throws Exception {
        return set(
                who,
                "<query xmlns='jabber:iq:register'><x xmlns='jabber:x:data' type='submit'>"
                        + "<field var='muc#register_roomnick'><value>" + nick + "</value></field></x></query>");
    }

    @Test
    void membersGetTheMemberListOnlyIfTheOwnerAllowsIt() throws Exception {
        assertDone(register(dave, "dave"));
        assertRefused(Condition.FORBIDDEN, get(dave, MEMBERS));
        assertDone(setting("getmemberlist", "member"));
        assertHas("dave@", get(dave, MEMBERS));
    }

    @Test
    void registrationRequiresThePassword() throws Exception {
        setting("roomsecret", "plum");
        assertRefused(Condition.NOT_AUTHORIZED, register(dave, "dave"));
        assertDone(register(bob, "bob"));
        assertLacks("dave@", get(alice, MEMBERS));
        assertHas("bob@", get(alice, MEMBERS));
    }

    @Test
    void registrationInAModeratedRoomNeedsApproval() throws Exception {
        setting("moderatedroom", "1");
        assertDone(register(dave, "dave"));
        assertLacks("dave@", get(alice, MEMBERS));
    }

    @Test
    void registrationDoesNotRestoreVoice() throws Exception {
        assertDone(set(alice, admin("<item nick='bob' role='visitor'/>")));
        assertDone(register(bob, "bob"));
        assertRefused(Condition.FORBIDDEN, reads(sends(bob, Message.Type.GROUPCHAT, ROOM, "<body>a</body>"), "<error"));
    }

    @Test
    void anInvitationNamesTheOccupantAndCanBeDeclined() throws Exception {
        sends(bob, Message.Type.NORMAL, ROOM, "<x xmlns='" + MUC + "#user'><invite to='" + dave.jid + "'/></x>");
        Stanza invitation = dave.expect();
        assertHas("from='" + ROOM + "/bob'", invitation);
        assertLacks("bob@", invitation);
        sends(dave, Message.Type.NORMAL, ROOM, "<x xmlns='" + MUC + "#user'><decline to='" + ROOM + "/bob'/></x>");
        assertHas("<decline from='dave@trestle.test'", bob.expect());
    }

    @Test
    void aForwardedErrorDoesNotNameItsSender() throws Exception {
        Element error = Element.parse("<error xmlns='jabber:client' type='cancel' by='bob@trestle.test'>"
                + "<service-unavailable xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/></error>");
        bob.send(Iq.of(Iq.Type.ERROR, null, in("carol"), "q", error));
        Stanza answer = carol.expectError(Condition.SERVICE_UNAVAILABLE, ROOM + "/bob");
        assertEquals(
                List.of(),
                answer.children().stream()
                        .filter(each -> each.toString().contains("bob@"))
                        .toList());
    }
}
