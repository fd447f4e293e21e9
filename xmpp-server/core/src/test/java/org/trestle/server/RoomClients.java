package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** Helpers that act as occupants and inspect the stanzas they receive. */
public final class RoomClients {
    public static final String MUC = "http://jabber.org/protocol/muc";
    public static final String ROOM = "talk@conference.trestle.test";

    private RoomClients() {}

    public static Element x(Element... children) {
        Element.Builder x = Element.of("x", MUC);
        List.of(children).forEach(x::child);
        return x.build();
    }

    public static Peer enter(Peer who, String nick, Element... children) {
        return who.send(Presence.of(Presence.Type.AVAILABLE, null, Jid.of(ROOM + "/" + nick), x(children)));
    }

    public static Jid in(String nick) {
        return Jid.of(ROOM + "/" + nick);
    }

    static Element user(Stanza stanza) {
        Element x = stanza.child("x", MUC + "#user");
        assertNotNull(x, stanza::toString);
        return x;
    }

    public static List<String> codes(Stanza stanza) {
        return user(stanza).children().stream()
                .filter(each -> each.name().equals("status"))
                .map(each -> String.valueOf(each.attribute("code")))
                .toList();
    }

    public static @Nullable String item(Stanza stanza, String attribute) {
        Element item = user(stanza).child("item", MUC + "#user");
        assertNotNull(item, stanza::toString);
        return item.attribute(attribute);
    }

    public static void subject(Peer peer) throws Exception {
        assertNotNull(peer.expect().child("subject", Namespaces.CLIENT));
    }

    public static Iq configure(Peer owner, Element... fields) throws Exception {
        Element.Builder form = Element.of("x", "jabber:x:data").attribute("type", "submit");
        List.of(fields).forEach(form::child);
        owner.send(Iq.of(
                Iq.Type.SET,
                null,
                Jid.of(ROOM),
                "configure",
                Element.of("query", MUC + "#owner").child(form.build()).build()));
        Stanza first = owner.expect();
        if (first instanceof Message changed) { // A locked room sends no configuration notice.
            assertEquals("104", codes(changed).get(0));
            return assertInstanceOf(Iq.class, owner.expect());
        }
        return assertInstanceOf(Iq.class, first);
    }

    public static Element field(String name, String value) {
        return Element.of("field", "jabber:x:data")
                .attribute("var", "muc#roomconfig_" + name)
                .child("value", value)
                .build();
    }

    /** Puts all three into Alice's room and consumes their pending stanzas. */
    public static void joinAll(Peer alice, Peer bob, Peer carol) throws Exception {
        enter(alice, "alice").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        subject(alice);
        assertEquals(Iq.Type.RESULT, configure(alice).type());
        enter(bob, "bob").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        bob.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        subject(bob);
        alice.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        enter(carol, "carol").expectPresence(Presence.Type.AVAILABLE, in("alice"));
        carol.expectPresence(Presence.Type.AVAILABLE, in("bob"));
        carol.expectPresence(Presence.Type.AVAILABLE, in("carol"));
        subject(carol);
        alice.expectPresence(Presence.Type.AVAILABLE, in("carol"));
        bob.expectPresence(Presence.Type.AVAILABLE, in("carol"));
    }
}
