package org.trestle.feature.muc.model;

import java.time.Instant;
import java.util.Collection;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.SpoofedElementFilters;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** The namespaces of XEP-0045, and builders for the elements that a room adds to stanzas. */
public final class MucElements {
    public static final String NAMESPACE = "http://jabber.org/protocol/muc";
    public static final String USER = NAMESPACE + "#user";
    public static final String ADMIN = NAMESPACE + "#admin";
    public static final String OWNER = NAMESPACE + "#owner";
    public static final String STANZA_ID = "urn:xmpp:sid:0";

    static final String DELAY = "urn:xmpp:delay";

    private MucElements() {}

    /** Returns whether a message changes the subject: it has a subject, but no body or thread (XEP-0045 8.1). */
    public static boolean isSubject(Message message) {
        return message.child("subject", Namespaces.CLIENT) != null
                && message.child("body", Namespaces.CLIENT) == null
                && message.child("thread", Namespaces.CLIENT) == null;
    }

    /** Returns the content of a stanza to a room without the elements that only the room may add. */
    public static byte[] sanitizedContent(Stanza stanza) {
        return SpoofedElementFilters.ofRoom(Objects.requireNonNull(stanza.to()))
                .removeFrom(stanza.content())
                .bytes();
    }

    /**
     * Returns a stanza payload that consists of the serialized {@code content} followed by the elements in
     * {@code more}.
     */
    public static Payload with(byte[] content, Element... more) {
        return Payload.of(content).with(more);
    }

    /**
     * Returns a delay stamp for the time at which the room received a message; {@code at} is in milliseconds since the
     * epoch.
     */
    public static Element delay(Jid room, long at) {
        return Element.of("delay", DELAY)
                .attribute("from", room.toString())
                .attribute("stamp", Instant.ofEpochMilli(at).toString())
                .build();
    }

    /** Returns a {@code muc#user} element with an item, status codes and an optional further child. */
    public static Element user(@Nullable Element item, Collection<Integer> codes, @Nullable Element more) {
        Element.Builder x = Element.of("x", USER).child(item);
        for (int code : codes) {
            x.child(Element.of("status", USER)
                    .attribute("code", Integer.toString(code))
                    .build());
        }
        return x.child(more).build();
    }
}
