package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.MUC;
import static org.trestle.server.RoomClients.ROOM;
import static org.trestle.server.RoomClients.codes;
import static org.trestle.server.RoomClients.configure;
import static org.trestle.server.RoomClients.enter;
import static org.trestle.server.RoomClients.field;
import static org.trestle.server.RoomClients.in;
import static org.trestle.server.RoomClients.item;
import static org.trestle.server.RoomClients.joinAll;
import static org.trestle.server.RoomClients.subject;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.muc.store.RoomRows;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests XEP-0045 on three nodes. */
@Tag("slow")
@Tag("selection")
final class RoomsTest {
    private TestCluster cluster;
    private Peer alice;
    private Peer bob;
    private Peer carol;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(3);
        alice = cluster.node(0).client("alice", "desk");
        bob = cluster.node(1).client("bob", "desk");
        carol = cluster.node(2).client("carol", "desk");
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    @Test
    void creatorOwnsAndUnlocksTheRoom() throws Exception {
        enter(alice, "alice");
        Presence own = alice.expectPresence(Presence.Type.AVAILABLE, in("alice"));
        assertEquals(List.of("201", "110"), codes(own));
        assertEquals("owner", item(own, "affiliation"));
        assertEquals("moderator", item(own, "role"));
        subject(alice);
        enter(bob, "bob").expectError(Condition.ITEM_NOT_FOUND, ROOM + "/bob");
        assertEquals(Iq.Type.RESULT, configure(alice).type());
        enter(bob, "bob");
        assertEquals(
                null,
                item(bob.expectPresence(Presence.Type.AVAILABLE, in("alice")), "jid"),
                "real JIDs are hidden from participants");
        assertEquals("participant", item(bob.expectPresence(Presence.Type.AVAILABLE, in("bob")), "role"));
        assertEquals(bob.jid.toString(), item(alice.expectPresence(Presence.Type.AVAILABLE, in("bob")), "jid"));
        enter(carol, "bob").expectError(Condition.CONFLICT, ROOM + "/bob");
    }

    /** Three occupants send concurrently through three nodes. */
    @Test
    void allOccupantsSeeTheSameOrder() throws Exception {
        joinAll(alice, bob, carol);
        int each = 50;
        for (int i = 0; i < each; i++) {
            for (Peer peer : List.of(alice, bob, carol)) {
                peer.message(Message.Type.GROUPCHAT, ROOM, peer.jid.local() + i);
            }
        }
        List<List<String>> read = new ArrayList<>();
        for (Peer peer : List.of(alice, bob, carol)) {
            List<String> own = new ArrayList<>();
            for (int i = 0; i < 3 * each; i++) {
                Message message = assertInstanceOf(Message.class, peer.expect());
                Element id = message.child("stanza-id", "urn:xmpp:sid:0");
                Element body = message.child("body", Namespaces.CLIENT);
                assertNotNull(id);
                assertNotNull(body);
                own.add(message.from() + " " + id.attribute("id") + " " + body.text());
            }
            read.add(own);
            peer.expectNothing();
        }
        assertEquals(read.get(0), read.get(1));
        assertEquals(read.get(0), read.get(2));
        assertEquals(3 * each, read.get(0).stream().distinct().count());
    }

    @Test
    void roomSurvivesTheLossOfANode() throws Exception {
        joinAll(alice, bob, carol);
        cluster.kill(cluster.node(0));
        cluster.declareLost(cluster.node(0));
        bob.message(Message.Type.GROUPCHAT, ROOM, "still here");
        carol.expectMessage("still here");
        bob.expectMessage("still here");
        cluster.settle();
        cluster.timers.advance(java.time.Duration.ofSeconds(2));
        bob.expectPresence(Presence.Type.UNAVAILABLE, in("alice"));
        carol.expectPresence(Presence.Type.UNAVAILABLE, in("alice"));
        carol.expectNothing();
    }

    /** Each of the last two occupants still sees the other when leaving. */
    @Test
    void roomEndsWhenTheLastTwoLeaveConcurrently() throws Exception {
        for (int round = 0; round < 20; round++) {
            Jid room = Jid.of("round" + round + "@conference.trestle.test");
            for (Peer each : List.of(alice, bob)) {
                each.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(room + "/" + each.jid.local())));
                cluster.settle();
            }
            for (Peer each : List.of(alice, bob)) {
                each.send(Presence.of(Presence.Type.UNAVAILABLE, null, Jid.of(room + "/" + each.jid.local())));
            }
            cluster.settle();
            // The cleanup may still be pausing after the previous round.
            cluster.timers.advance(java.time.Duration.ofSeconds(1));
            cluster.settle();
            assertEquals(null, cluster.node(2).tables.get("rooms", room.toString()), "round " + round);
        }
    }

    @Test
    void occupantIsRemovedWhenItsStreamEnds() throws Exception {
        joinAll(alice, bob, carol);
        bob.closeStream();
        cluster.timers.advance(java.time.Duration.ofSeconds(2));
        alice.expectPresence(Presence.Type.UNAVAILABLE, in("bob"));
        carol.expectPresence(Presence.Type.UNAVAILABLE, in("bob"));
        alice.expectNothing();
    }

    @Test
    void joiningUserReceivesTheHistory() throws Exception {
        enter(alice, "alice").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        subject(alice);
        configure(alice, field("historylength", "3"));
        for (int i = 0; i < 5; i++) {
            alice.message(Message.Type.GROUPCHAT, ROOM, "line " + i).expectMessage("line " + i);
        }
        enter(bob, "bob").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        bob.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        for (int i = 2; i < 5; i++) {
            assertNotNull(bob.expectMessage("line " + i).child("delay", "urn:xmpp:delay"));
        }
        subject(bob);
        Element none = Element.of("history", MUC).attribute("maxstanzas", "0").build();
        enter(carol, "carol", none).expectPresences(Presence.Type.AVAILABLE, in("alice"), in("bob"), in("carol"));
        subject(carol);
    }

    /** Several messages from different nodes can be in flight at once. */
    @Test
    void historyIncludesConcurrentMessages() throws Exception {
        joinAll(alice, bob, carol);
        for (int round = 0; round < 3; round++) {
            for (int i = 0; i < 8; i++) {
                alice.message(Message.Type.GROUPCHAT, ROOM, "alice " + round + i);
                bob.message(Message.Type.GROUPCHAT, ROOM, "bob " + round + i);
            }
            List<String> output = bodies(alice, 16);
            assertEquals(output, bodies(bob, 16));
            assertEquals(output, bodies(carol, 16));
            carol.send(Presence.of(Presence.Type.UNAVAILABLE, null, in("carol")));
            for (Peer each : List.of(alice, bob, carol)) {
                each.expectPresence(Presence.Type.UNAVAILABLE, in("carol"));
            }
            enter(carol, "carol").expectPresences(Presence.Type.AVAILABLE, in("alice"), in("bob"), in("carol"));
            List<String> read = bodies(carol, round == 0 ? 16 : 20);
            assertEquals(output, read.subList(read.size() - 16, read.size()));
            subject(carol);
            for (Peer each : List.of(alice, bob)) {
                each.expectPresence(Presence.Type.AVAILABLE, in("carol"));
            }
        }
        assertTrue(cluster.node(0).tables.rows("room-events", ROOM + "/").size() < 40, "old events are deleted");
    }

    private static List<String> bodies(Peer reader, int count) throws Exception {
        List<String> read = new ArrayList<>();
        while (read.size() < count) {
            Element body = reader.expect().child("body", Namespaces.CLIENT);
            assertNotNull(body);
            read.add(body.text());
        }
        return read;
    }

    @Test
    void moderatorsKickAndBan() throws Exception {
        joinAll(alice, bob, carol);
        Element kick = Element.of("item", MUC + "#admin")
                .attribute("nick", "bob")
                .attribute("role", "none")
                .child("reason", "enough")
                .build();
        carol.send(Iq.of(
                Iq.Type.SET,
                null,
                Jid.of(ROOM),
                "kick",
                Element.of("query", MUC + "#admin").child(kick).build()));
        carol.expectError(Condition.FORBIDDEN, ROOM);
        alice.send(Iq.of(
                Iq.Type.SET,
                null,
                Jid.of(ROOM),
                "kick",
                Element.of("query", MUC + "#admin").child(kick).build()));
        Presence gone = bob.expectPresence(Presence.Type.UNAVAILABLE, in("bob"));
        assertEquals(List.of("307", "110"), codes(gone));
        assertEquals("none", item(gone, "role"));
        assertEquals(List.of("307"), codes(carol.expectPresence(Presence.Type.UNAVAILABLE, in("bob"))));
        alice.expectPresence(Presence.Type.UNAVAILABLE, in("bob"));
        alice.expectIq(Iq.Type.RESULT, "kick");
        ban(alice, bob).expectIq(Iq.Type.RESULT, "ban");
        enter(bob, "bob").expectError(Condition.FORBIDDEN, ROOM + "/bob");
    }

    private static Peer ban(Peer owner, Peer whom) {
        Element item = Element.of("item", MUC + "#admin")
                .attribute("jid", whom.jid.bare().toString())
                .attribute("affiliation", "outcast")
                .build();
        return owner.send(Iq.of(
                Iq.Type.SET,
                null,
                Jid.of(ROOM),
                "ban",
                Element.of("query", MUC + "#admin").child(item).build()));
    }

    /** The owner's node had not yet applied the join. */
    @Test
    void banRemovesAUserWhoHasJustJoined() throws Exception {
        enter(alice, "alice").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        subject(alice);
        configure(alice);
        cluster.log().lag(cluster.node(0).id, true);
        enter(bob, "bob").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        bob.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        subject(bob);
        ban(alice, bob);
        cluster.settle();
        cluster.log().lag(cluster.node(0).id, false);
        assertEquals(List.of("301", "110"), codes(bob.expectPresence(Presence.Type.UNAVAILABLE, in("bob"))));
        alice.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        alice.expectPresence(Presence.Type.UNAVAILABLE, in("bob"));
        alice.expectIq(Iq.Type.RESULT, "ban");
    }

    /** Other nodes admit users based on their own copy of the state. */
    @Test
    void acknowledgedBanAppliesOnEveryNode() throws Exception {
        enter(alice, "alice").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        subject(alice);
        configure(alice);
        cluster.log().lag(cluster.node(1).id, true);
        ban(alice, bob);
        cluster.settle();
        assertNull(alice.next());
        cluster.log().lag(cluster.node(1).id, false);
        alice.expectIq(Iq.Type.RESULT, "ban");
        enter(bob, "bob").expectError(Condition.FORBIDDEN, ROOM + "/bob");
    }

    @Test
    void visitorRequestsVoice() throws Exception {
        enter(alice, "alice").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        subject(alice);
        configure(alice, field("moderatedroom", "1"));
        enter(bob, "bob").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        assertEquals("visitor", item(bob.expectPresence(Presence.Type.AVAILABLE, in("bob")), "role"));
        subject(bob);
        alice.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        bob.message(Message.Type.GROUPCHAT, ROOM, "hello").expectError(Condition.FORBIDDEN, ROOM);
        bob.send(Message.of(Message.Type.NORMAL, null, Jid.of(ROOM), request("muc#role", "participant")));
        Message asked = assertInstanceOf(Message.class, alice.expect());
        assertTrue(asked.content().xml().contains(bob.jid.toString()));
        alice.send(Message.of(
                Message.Type.NORMAL, null, Jid.of(ROOM), request("muc#request_allow", "true", "muc#roomnick", "bob")));
        assertEquals("participant", item(bob.expectPresence(Presence.Type.AVAILABLE, in("bob")), "role"));
        bob.message(Message.Type.GROUPCHAT, ROOM, "hello").expectMessage("hello");
    }

    /** A phone and a computer of one account appear as one occupant. */
    @Test
    void severalClientsShareOneNickname() throws Exception {
        joinAll(alice, bob, carol);
        Peer phone = cluster.node(2).client("bob", "phone");
        enter(phone, "bob").expectPresences(Presence.Type.AVAILABLE, in("alice"), in("carol"), in("bob"));
        subject(phone);
        alice.message(Message.Type.GROUPCHAT, ROOM, "hi bob").expectMessage("hi bob");
        bob.expectMessage("hi bob");
        phone.expectMessage("hi bob");
        bob.send(Presence.of(Presence.Type.UNAVAILABLE, null, in("bob")));
        bob.expectPresence(Presence.Type.UNAVAILABLE, in("bob"));
        phone.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        alice.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        phone.message(Message.Type.GROUPCHAT, ROOM, "still me").expectMessage("still me");
        assertEquals(in("bob"), alice.expectMessage("still me").from(), "no unavailable presence was sent");
        phone.send(Presence.of(Presence.Type.UNAVAILABLE, null, in("bob")));
        phone.expectPresence(Presence.Type.UNAVAILABLE, in("bob"));
        alice.expectPresence(Presence.Type.UNAVAILABLE, in("bob"));
    }

    @Test
    void oversizedStanzaIsRefusedWithoutSideEffects() throws Exception {
        joinAll(alice, bob, carol);
        bob.message(Message.Type.GROUPCHAT, ROOM, "x".repeat(600_000)).expectError(Condition.POLICY_VIOLATION, ROOM);
        Element kick = Element.of("item", MUC + "#admin")
                .attribute("nick", "bob")
                .attribute("role", "none")
                .child("reason", "y".repeat(70_000))
                .build();
        alice.send(Iq.of(
                Iq.Type.SET,
                null,
                Jid.of(ROOM),
                "kick",
                Element.of("query", MUC + "#admin").child(kick).build()));
        alice.expectError(Condition.POLICY_VIOLATION, ROOM);
        alice.message(Message.Type.GROUPCHAT, ROOM, "go on").expectMessage("go on");
        bob.expectMessage("go on");
    }

    private static Element request(String... fields) {
        Element.Builder form = Element.of("x", "jabber:x:data").attribute("type", "submit");
        form.child(Element.of("field", "jabber:x:data")
                .attribute("var", "FORM_TYPE")
                .child("value", MUC + "#request")
                .build());
        for (int i = 0; i < fields.length; i += 2) {
            form.child(Element.of("field", "jabber:x:data")
                    .attribute("var", fields[i])
                    .child("value", fields[i + 1])
                    .build());
        }
        return form.build();
    }

    @Test
    void forwardsPrivateMessagesAndIqs() throws Exception {
        joinAll(alice, bob, carol);
        bob.message(Message.Type.CHAT, ROOM + "/carol", "psst");
        Message whispered = carol.expectMessage("psst");
        assertEquals(in("bob"), whispered.from());
        assertNotNull(whispered.child("x", MUC + "#user"));
        alice.expectNothing();
        bob.send(Iq.of(
                Iq.Type.GET,
                null,
                in("carol"),
                "q1",
                Element.of("query", "jabber:iq:version").build()));
        Iq asked = carol.expectIq(Iq.Type.GET, "q1");
        assertEquals(in("bob"), asked.from());
        carol.send(asked.result(Element.of("query", "jabber:iq:version").build()));
        assertEquals(in("carol"), bob.expectIq(Iq.Type.RESULT, "q1").from());
        Element ping = Element.of("ping", "urn:xmpp:ping").build();
        bob.send(Iq.of(Iq.Type.GET, null, in("bob"), "self", ping)).expectIq(Iq.Type.RESULT, "self");
        Peer dave = cluster.node(0).client("dave", "desk");
        dave.send(Iq.of(Iq.Type.GET, null, in("bob"), "self", ping))
                .expectError(Condition.NOT_ACCEPTABLE, ROOM + "/bob");
    }

    @Test
    void emptyRoomIsDeletedUnlessPersistent() throws Exception {
        enter(alice, "alice").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        subject(alice);
        configure(alice, field("persistentroom", "1"));
        alice.send(Presence.of(Presence.Type.UNAVAILABLE, null, in("alice")));
        assertEquals(List.of("110"), codes(alice.expectPresence(Presence.Type.UNAVAILABLE, in("alice"))));
        assertTrue(exists(alice));
        enter(alice, "alice").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        subject(alice);
        configure(alice, field("persistentroom", "0"));
        alice.send(Presence.of(Presence.Type.UNAVAILABLE, null, in("alice")));
        alice.expectPresence(Presence.Type.UNAVAILABLE, in("alice"));
        assertFalse(exists(alice));
    }

    private static boolean exists(Peer asker) throws Exception {
        asker.send(Iq.of(
                Iq.Type.GET,
                null,
                Jid.of(ROOM),
                "info",
                Element.of("query", "http://jabber.org/protocol/disco#info").build()));
        return assertInstanceOf(Iq.class, asker.expect()).type() == Iq.Type.RESULT;
    }

    @Test
    void reservedElementsAreRemoved() throws Exception {
        joinAll(alice, bob, carol);
        Element forged = Element.of("occupant-id", "urn:xmpp:occupant-id:0")
                .attribute("id", "carol's")
                .build();
        bob.send(Message.of(
                Message.Type.GROUPCHAT,
                null,
                Jid.of(ROOM),
                Element.of("body", Namespaces.CLIENT).text("me").build(),
                forged));
        Message read = carol.expectMessage("me");
        assertEquals(
                1,
                read.children().stream()
                        .filter(each -> each.name().equals("occupant-id"))
                        .count());
        assertFalse(read.content().xml().contains("carol's"));
    }

    /**
     * Joins of a large room are delayed and batched. A client that disconnects in the meantime must not remain in the
     * room.
     */
    @Test
    void largeRoomAddressesEachRecipient() throws Exception {
        joinAll(alice, bob, carol);
        for (int i = 0; i < 50; i++) {
            Jid who = Jid.of("guest" + i + "@trestle.test/desk");
            RoomRows.addOccupant(cluster.node(2).tables, BareJid.of(ROOM), "guest" + i, who, "");
        }
        for (Peer speaker : List.of(alice, carol)) {
            speaker.message(Message.Type.GROUPCHAT, ROOM, "to all");
            for (Peer reader : List.of(alice, bob, carol)) {
                Message read = reader.expectMessage("to all");
                assertEquals(reader.jid, read.to());
                assertEquals(in(speaker.jid.local()), read.from());
            }
        }
    }

    @Test
    void clientThatDisconnectsDuringADelayedJoinIsNotAdded() throws Exception {
        enter(alice, "alice").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        subject(alice);
        assertEquals(Iq.Type.RESULT, configure(alice).type());
        for (int i = 0; i < 50; i++) {
            Jid who = Jid.of("guest" + i + "@trestle.test/desk");
            RoomRows.addOccupant(cluster.node(2).tables, BareJid.of(ROOM), "guest" + i, who, "");
        }
        Peer dave = cluster.node(2).client("dave", "desk");
        enter(carol, "carol").closeStream();
        enter(dave, "dave");
        List<String> seen = new ArrayList<>();
        while (!seen.contains("AVAILABLE dave")) {
            Presence one = assertInstanceOf(Presence.class, alice.expect());
            seen.add(one.type() + " "
                    + assertInstanceOf(FullJid.class, one.from()).resource());
        }
        assertTrue(!seen.contains("AVAILABLE carol") || seen.contains("UNAVAILABLE carol"), seen::toString);
    }
}
