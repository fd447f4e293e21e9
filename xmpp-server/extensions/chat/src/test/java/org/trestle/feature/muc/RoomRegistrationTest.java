package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests registration (XEP-0045 7.10, 7.12 and 9.9) on three nodes. Alice owns the room. */
final class RoomRegistrationTest {
    private static final String MUC = "http://jabber.org/protocol/muc";
    private static final String REGISTER = "jabber:iq:register";
    private static final String FORM = "jabber:x:data";
    private static final String ROOM = "talk@conference.trestle.test";

    private TestCluster cluster;
    private Peer alice;
    private Peer bob;
    private Peer carol;

    @BeforeEach
    void begin() throws Exception {
        cluster = new TestCluster(3);
        alice = cluster.node(0).client("alice", "desk");
        bob = cluster.node(1).client("bob", "desk");
        carol = cluster.node(2).client("carol", "desk");
        enter(alice, "alice").expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
        alice.expect(); // The subject.
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private static Peer enter(Peer who, String nick) {
        return who.send(Presence.of(
                Presence.Type.AVAILABLE,
                null,
                Jid.of(ROOM + "/" + nick),
                Element.of("x", MUC).build()));
    }

    private void open(boolean membersOnly) throws Exception {
        ask(
                alice,
                Iq.Type.SET,
                Element.of("query", MUC + "#owner")
                        .child(form("", "muc#roomconfig_membersonly", membersOnly ? "1" : "0"))
                        .build());
    }

    private static Element form(String type, String... fields) {
        Element.Builder form = Element.of("x", FORM).attribute("type", "submit");
        if (!type.isEmpty()) {
            form.child(field("FORM_TYPE", type));
        }
        for (int i = 0; i < fields.length; i += 2) {
            form.child(field(fields[i], fields[i + 1]));
        }
        return form.build();
    }

    private static Element field(String name, String value) {
        return Element.of("field", FORM)
                .attribute("var", name)
                .child("value", value)
                .build();
    }

    private static Stanza ask(Peer who, Iq.Type type, Element query) throws Exception {
        who.send(Iq.of(type, null, Jid.of(ROOM), "ask", query));
        Stanza answer = who.expect();
        while (!(answer instanceof Iq)) {
            answer = who.expect();
        }
        return answer;
    }

    private static Iq.Type register(Peer who, String nick) throws Exception {
        Element form = form(MUC + "#register", "muc#register_roomnick", nick);
        return ((Iq) ask(
                        who,
                        Iq.Type.SET,
                        Element.of("query", REGISTER).child(form).build()))
                .type();
    }

    private static Element query(Stanza answer, String namespace) {
        Element query = answer.child("query", namespace);
        assertNotNull(query, answer::toString);
        return query;
    }

    private static List<String> names(Peer who) throws Exception {
        String info = "http://jabber.org/protocol/disco#info";
        Stanza answer = ask(
                who,
                Iq.Type.GET,
                Element.of("query", info).attribute("node", "x-roomuser-item").build());
        return query(answer, info).children().stream()
                .map(each -> String.valueOf(each.attribute("name")))
                .toList();
    }

    @Test
    void registrationGrantsMembershipAndReservesTheNickname() throws Exception {
        open(false);
        Element empty = Element.of("query", REGISTER).build();
        assertNotNull(query(ask(bob, Iq.Type.GET, empty), REGISTER).child("x", FORM));
        assertEquals(List.of(), names(bob));
        assertEquals(Iq.Type.RESULT, register(bob, "Bobby"));
        assertEquals(List.of("Bobby"), names(bob));
        Element known = query(ask(bob, Iq.Type.GET, empty), REGISTER);
        assertNotNull(known.child("registered", REGISTER));
        assertNull(known.child("x", FORM));

        assertEquals(Iq.Type.ERROR, register(carol, "Bobby"));
        enter(carol, "Bobby").expectError(Condition.CONFLICT, ROOM + "/Bobby");
        enter(bob, "Bobby").expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
        Presence own = bob.expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/Bobby"));
        Element x = own.child("x", MUC + "#user");
        Element item = x == null ? null : x.child("item", MUC + "#user");
        assertEquals("member", item == null ? null : item.attribute("affiliation"));

        Element remove = Element.of("query", REGISTER).child("remove").build();
        assertEquals(Iq.Type.RESULT, ((Iq) ask(bob, Iq.Type.SET, remove)).type());
        assertEquals(List.of(), names(bob));
        assertEquals(Iq.Type.RESULT, register(carol, "Carol"));
    }

    @Test
    void membersOnlyRoomRequiresApproval() throws Exception {
        alice.send(Presence.of(Presence.Type.AVAILABLE, null, null)); // Every node applies this before the next change.
        open(true);
        enter(bob, "bob").expectError(Condition.REGISTRATION_REQUIRED, ROOM + "/bob");
        assertEquals(Iq.Type.RESULT, register(bob, "bob"));
        enter(bob, "bob").expectError(Condition.REGISTRATION_REQUIRED, ROOM + "/bob");
        Element question = null;
        while (question == null) {
            question = alice.expect() instanceof Message asked ? asked.child("x", FORM) : null;
        }
        assertEquals("form", question.attribute("type"));

        String[] answer = {"muc#jid", "bob@trestle.test", "muc#register_roomnick", "bob", "muc#register_allow", "1"};
        Element form = form(MUC + "#register", answer);
        carol.send(Message.of(Message.Type.NORMAL, null, Jid.of(ROOM), form)).expectError(Condition.FORBIDDEN, ROOM);
        alice.send(Message.of(Message.Type.NORMAL, null, Jid.of(ROOM), form));
        assertEquals(Iq.Type.RESULT, register(alice, "alice")); // Processed after the approval.
        enter(bob, "bob").expectPresence(Presence.Type.AVAILABLE, Jid.of(ROOM + "/alice"));
        assertEquals(List.of("bob"), names(bob));
    }
}
