package org.trestle.xmpp.feature.muc;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.muc.occupantid.OccupantIds;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;
import org.trestle.xmpp.xml.XmlWriter;

/** The words of XEP-0045, and what is put into stanzas of a room. */
final class Muc {
    static final String NAMESPACE = "http://jabber.org/protocol/muc";
    static final String USER = NAMESPACE + "#user";
    static final String ADMIN = NAMESPACE + "#admin";
    static final String OWNER = NAMESPACE + "#owner";
    static final String STANZA_ID = "urn:xmpp:sid:0";

    static final String DELAY = "urn:xmpp:delay";

    private Muc() {}

    /** What is in a stanza without what only the room may say, and without the request to enter. */
    static byte[] cleaned(Stanza stanza) {
        Payload content = stanza.content();
        if (!content.mentions(NAMESPACE)
                && !content.mentions("stanza-id")
                && !content.mentions("occupant-id")
                && !content.mentions(DELAY)
                && !content.mentions("&#")) { // a namespace can be spelt with references

            return content.bytes();
        }
        Jid room = stanza.to();
        List<Element> kept = new ArrayList<>();
        for (Element child : content.elements()) {
            boolean own = child.is("x", NAMESPACE)
                    || child.is("x", USER)
                    || child.is("stanza-id", STANZA_ID)
                    || child.is("occupant-id", OccupantIds.NAMESPACE)
                    || (room != null && isOf(room, child));
            if (!own) {
                kept.add(child);
            }
        }
        return Payload.of(kept.toArray(Element[]::new)).bytes();
    }

    /** Whether it says when the room has sent this. */
    private static boolean isOf(Jid room, Element child) {
        Jid by = child.is("delay", DELAY) ? Jid.parse(String.valueOf(child.attribute("from"))) : null;
        return by != null && by.bare().equals(room.bare());
    }

    /** The content with these elements behind it. */
    static Payload with(byte[] content, Element... more) {
        byte[] added = XmlWriter.bytes(Arrays.asList(more), Namespaces.CLIENT);
        byte[] all = Arrays.copyOf(content, content.length + added.length);
        System.arraycopy(added, 0, all, content.length, added.length);
        return Payload.of(all);
    }

    /** When the room got it; {@code at} in ms. */
    static Element delay(Jid room, long at) {
        return Element.of("delay", DELAY)
                .attribute("from", room.toString())
                .attribute("stamp", Instant.ofEpochMilli(at).toString())
                .build();
    }

    /** {@code x} with what the room says of somebody, and why. */
    static Element user(@Nullable Element item, Collection<Integer> codes, @Nullable Element more) {
        Element.Builder x = Element.of("x", USER).child(item);
        for (int code : codes) {
            x.child(Element.of("status", USER)
                    .attribute("code", Integer.toString(code))
                    .build());
        }
        return x.child(more).build();
    }
}
