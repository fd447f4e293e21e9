package org.trestle.feature.muc;

import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.ROOM;

import org.junit.jupiter.api.Test;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.server.Peer;

/** Tests self-ping (XEP-0410) and direct invitations (XEP-0249). */
final class RoomExtensionsTest extends RoomFixture {
    @Test
    void theRoomAnswersTheSelfPingOfEachClientThatSharesANickname() throws Exception {
        assertHas("#self-ping-optimization", get(dave, INFO));
        Peer phone = cluster.node(0).client("bob", "phone");
        enters(phone, "bob");
        assertDone(last(ask(phone, Iq.Type.GET, ROOM + "/bob", "<ping xmlns='urn:xmpp:ping'/>")));
        bob.expectNothing();
    }

    @Test
    void mediatedInvitationIncludesADirectInvitation() throws Exception {
        assertDone(setting("roomsecret", "sesame"));
        sends(
                alice,
                Message.Type.NORMAL,
                ROOM,
                "<x xmlns='" + MUC + "#user'><invite to='" + dave.jid
                        + "'><reason>come</reason><continue thread='t'/></invite></x>");
        assertHas("jid='" + ROOM + "' reason='come' password='sesame' continue='true' thread='t'", dave.expect());
    }

    @Test
    void unknownRequestIsServiceUnavailable() throws Exception {
        assertRefused(Condition.SERVICE_UNAVAILABLE, get(bob, "<query xmlns='urn:example:unknown'/>"));
    }
}
