package org.trestle.feature.mam;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.feature.muc.RoomFixture.ask;
import static org.trestle.feature.muc.RoomFixture.assertDone;
import static org.trestle.feature.muc.RoomFixture.assertHas;
import static org.trestle.feature.muc.RoomFixture.assertLacks;
import static org.trestle.feature.muc.RoomFixture.last;
import static org.trestle.feature.muc.RoomFixture.reads;
import static org.trestle.feature.muc.RoomFixture.sends;
import static org.trestle.server.TestCluster.await;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.auth.callbridge.Secret;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;

/** Tests that accounts archive the private messages and invitations of rooms once, under the ID that their devices see. */
final class RoomPrivateMessageArchiveTest extends ArchiveFixture {
    private static final String MUC = "http://jabber.org/protocol/muc";
    private static final String LOBBY = "lobby@conference.trestle.test";
    private static final String MARK = "<x xmlns='" + MUC + "#user'/>";

    private static void join(Peer who, String nick) throws Exception {
        reads(
                who.send(new Presence(
                        Presence.Type.AVAILABLE,
                        Jid.of(LOBBY + "/" + nick),
                        null,
                        null,
                        null,
                        Payload.of(Element.of("x", MUC).build()))),
                "<subject");
    }

    private void openRoom() throws Exception {
        join(alice, "alice");
        assertDone(last(ask(
                alice,
                Iq.Type.SET,
                LOBBY,
                "<query xmlns='" + MUC + "#owner'><x xmlns='jabber:x:data' type='submit'/></query>")));
        cluster.settle();
    }

    @Test
    void aPrivateMessageReachesEachDeviceInTheRoomOnceAndIsArchivedOnce() throws Exception {
        Peer phone = device(bob, 2, "phone", 0, true);
        Peer outside = device(bob, 0, "outside", 5, true);
        Peer alicesPhone = device(alice, 1, "phone", 0, true);
        openRoom();
        join(bob, "bob");
        join(phone, "bob");

        // The same text twice, without IDs, is two messages.
        chat(alice, LOBBY + "/bob", "<body>1</body>" + MARK);
        chat(alice, LOBBY + "/bob", "<body>1</body>" + MARK);
        List<String> ids = List.of(idBy(BOB, reads(bob, "<body>1")), idBy(BOB, reads(bob, "<body>1")));
        assertEquals(ids, List.of(idBy(BOB, reads(phone, "<body>1")), idBy(BOB, reads(phone, "<body>1"))));
        cluster.settle();
        bob.expectNothing();
        phone.expectNothing();
        outside.expectNothing();
        assertEquals(ids, archivedIds(outside));
        assertLacks(ALICE, archive(outside, "").get(0));
        assertEquals(
                List.of(idBy(ALICE, alicesPhone.expect()), idBy(ALICE, alicesPhone.expect())),
                archivedIds(alicesPhone));
    }

    @Test
    void privateMessagesKeepTheirPlaceAmongTheSendersOtherStanzas() throws Exception {
        openRoom();
        join(bob, "bob");
        for (int i = 0; i < 12; i += 3) {
            sends(alice, Message.Type.GROUPCHAT, LOBBY, "<body>" + i + "</body>");
            chat(alice, LOBBY + "/bob", "<body>" + (i + 1) + "</body>");
            chat(alice, LOBBY + "/bob", "<body>" + (i + 2) + "</body><no-store xmlns='urn:xmpp:hints'/>");
        }
        for (int i = 0; i < 12; i++) {
            assertHas("<body>" + i + "<", reads(bob, "<body>"));
        }
        assertEquals("14710.", found(bob, ""));
    }

    @Test
    void anInvitationIsArchivedForAnOnlineAndForAnOfflineInvitee() throws Exception {
        openRoom();
        String invitation = "<x xmlns='" + MUC + "#user'><invite to='" + BOB + "'/></x>";
        sends(alice, Message.Type.NORMAL, LOBBY, invitation);
        chat(alice, BOB, "<composing xmlns='http://jabber.org/protocol/chatstates'/>");
        String first = idBy(BOB, bob.expect());
        assertHas("<composing", bob.expect());

        bobLeaves();
        sends(alice, Message.Type.NORMAL, LOBBY, invitation);
        alice.expectNothing();
        Peer laptop = cluster.node(2).client("bob", "laptop").available(0);
        assertEquals(List.of(first, idBy(BOB, reads(laptop, "<invite"))), archivedIds(laptop));
    }

    @Test
    void theCopiesThatAnotherServiceSendsToEachDeviceAreArchivedOnce() throws Exception {
        await(cluster.node(0).callBridges.gateways().add("irc", Secret.of("secret-of-irc")));
        Peer phone = device(bob, 2, "phone", 0, true);
        Peer rooms = cluster.node(0).component("irc");
        for (String id : List.of("a", "b")) {
            for (Peer device : List.of(bob, phone)) {
                rooms.send(new Message(
                        Message.Type.CHAT,
                        device.jid,
                        Jid.of("room@irc.trestle.test/kim"),
                        id,
                        null,
                        Payload.of(("<body>1</body>" + MARK).getBytes(StandardCharsets.UTF_8))));
            }
        }
        List<String> ids = List.of(idBy(BOB, bob.expect()), idBy(BOB, bob.expect()));
        assertEquals(ids, List.of(idBy(BOB, phone.expect()), idBy(BOB, phone.expect())));
        assertEquals(ids, archivedIds(bob));
    }

    @Test
    void anOfflineMessageThatIsNotArchivedHasNoStanzaId() throws Exception {
        bob.available(-1);
        Peer hidden = device(bob, 0, "hidden", -1, true);
        chat(alice, BOB, "<body>1</body><no-permanent-store xmlns='urn:xmpp:hints'/>");
        assertLacks("stanza-id", reads(hidden, "<body>1"));
        cluster.node(0).component("cb1").message(Message.Type.CHAT, BOB, "2");
        assertLacks("stanza-id", reads(hidden, "<body>2"));
        cluster.settle();

        Peer laptop = cluster.node(2).client("bob", "laptop").available(0);
        assertLacks("stanza-id", reads(laptop, "<body>1"));
        assertLacks("stanza-id", reads(laptop, "<body>2"));
        assertEquals(".", found(laptop, ""));
    }
}
