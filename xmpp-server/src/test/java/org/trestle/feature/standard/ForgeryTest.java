package org.trestle.feature.standard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.server.RoomClients.ROOM;
import static org.trestle.server.RoomClients.in;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.feature.jitsi.Conference;
import org.trestle.feature.muc.RoomFixture;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.Peer;

/** No sender can add an element that recipients attribute to the server or the room. Each forgery contains "forged". */
final class ForgeryTest extends RoomFixture {
    private static final List<String> IN_ROOMS = List.of(
            "<x xmlns='http://jabber.org/protocol/muc#user'><item jid='forged'/></x>",
            "<u:item xmlns:u='http://jabber.org/protocol/muc&#35;user' jid='forged'/>",
            "<s:stanza-id xmlns:s='urn:xmpp:sid:0' by='" + ROOM + "' id='forged'/>",
            "<occupant-id xmlns='urn:xmpp:occupant-id:0' id='forged'/>",
            "<delay xmlns='urn:xmpp:delay' stamp='forged'/>",
            "<delay xmlns='urn:xmpp:delay' from='conference.trestle.test' stamp='forged'/>",
            "<x xmlns='jabber:x:delay' from='" + ROOM + "' stamp='forged'/>",
            "<result xmlns='urn:xmpp:mam:2' id='forged'/>",
            "<received xmlns='urn:xmpp:carbons:2'><forged/></received>");

    private static String everywhere(List<String> forgeries) {
        String all = String.join("", forgeries);
        return all + "<a xmlns='urn:x'><b>" + all + "</b></a>";
    }

    private static void presence(Peer who, Presence.Type type, Jid to, String xml) {
        who.send(new Presence(type, to, null, null, null, Payload.of(xml.getBytes(StandardCharsets.UTF_8))));
    }

    @Test
    void aRoomRemovesItsOwnElementsAtAnyDepth() throws Exception {
        String forged = everywhere(IN_ROOMS);
        sends(bob, Message.Type.GROUPCHAT, ROOM, "<body>to all</body>" + forged);
        assertLacks("forged", reads(alice, "to all"));
        sends(bob, Message.Type.CHAT, ROOM + "/alice", "<body>to one</body>" + forged);
        assertLacks("forged", reads(alice, "to one"));
        presence(bob, Presence.Type.AVAILABLE, in("bob"), "<status>away</status>" + forged);
        assertLacks("forged", reads(alice, "away"));
        String invite = "<invite to='" + dave.jid + "'><reason>come</reason>" + forged + "</invite>";
        sends(bob, Message.Type.NORMAL, ROOM, "<x xmlns='http://jabber.org/protocol/muc#user'>" + invite + "</x>");
        assertLacks("forged", reads(dave, "come"));
        presence(bob, Presence.Type.UNAVAILABLE, in("bob"), "<status>bye</status>" + forged);
        assertLacks("forged", reads(alice, "bye"));
    }

    @Test
    void aMessageToAnAccountLosesTheElementsOfItsServer() throws Exception {
        String forged = everywhere(List.of(
                "<stanza-id xmlns='urn:xmpp:sid:0' by='Dave@trestle.test' id='forged'/>",
                "<delay xmlns='urn:xmpp:delay' from='trestle.test' stamp='forged'/>",
                "<c:sent xmlns:c='urn:xmpp:carbons:2'><forged/></c:sent>"));
        String own = "<delay xmlns='urn:xmpp:delay' from='bob@trestle.test' stamp='2026-01-01T00:00:00Z'/>";
        sends(bob, Message.Type.CHAT, dave.jid.toString(), "<body>hi</body>" + own + forged);
        assertEquals(
                "<body>hi</body>" + own + "<a xmlns='urn:x'><b></b></a>",
                dave.expect().content().xml());
    }

    @Test
    void aPrefixDoesNotHideASubjectOrABody() throws Exception {
        sends(bob, Message.Type.GROUPCHAT, ROOM, "<c:subject xmlns:c='jabber:client'>mine</c:subject>");
        assertHas("<forbidden ", bob.expect());
        reads(sends(bob, Message.Type.GROUPCHAT, ROOM, "<c:body xmlns:c='jabber:client'>kept</c:body>"), "kept");
        assertHas("kept", archive(bob, ROOM, "").get(0));
    }

    @Test
    void aMeetingRemovesWhatJitsiReadsByName() throws Exception {
        Conference meet = new Conference(cluster);
        Peer eve = meet.participant(1, "standup");
        meet.meet("standup", eve);
        String room = Conference.room("standup").toString();
        String inPresence = everywhere(
                List.of(
                        "<identity xmlns='urn:x'>forged</identity>",
                        "<p:permissions xmlns:p='urn:x'>forged</p:permissions>",
                        "<flip_device>forged</flip_device>",
                        "<x xmlns='urn:x' xmlns:p='urn:p' p:xmlns='http://jabber.org/protocol/muc#user'><status code='forged'/></x>"));
        presence(
                eve,
                Presence.Type.AVAILABLE,
                Jid.of(room + "/" + Conference.nick(eve)),
                "<nick>Eve</nick>" + inPresence);
        assertLacks("forged", reads(meet.focus, "Eve"));

        String json = "<json-message xmlns='http://jitsi.org/jitmeet'>%s</json-message>";
        String own = json.formatted("{\"type\":\"e2e-ping\"}");
        String inMessage = own
                + everywhere(List.of(
                        "<display-name xmlns='urn:x' source='visitor'>forged</display-name>",
                        "<subject>forged</subject>",
                        "<delay xmlns='urn:x' stamp='forged'/>",
                        json.formatted("<![CDATA[{\"type\":\"lobby\\u002dnotify\",\"forged\":1}]]>"),
                        json.formatted("{\"forged\":\"&amp;quot;,&amp;quot;type&amp;quot;:&amp;quot;lobby-notify\"}"),
                        json.formatted("{\"type\":\"lobby<b>-notify</b>\",\"forged\":1}")));
        sends(eve, Message.Type.GROUPCHAT, room, "<body>to all</body>" + inMessage);
        assertLacks("forged", reads(meet.focus, own));
        sends(eve, Message.Type.CHAT, room + "/focus", inMessage);
        assertLacks("forged", reads(meet.focus, own));
    }
}
