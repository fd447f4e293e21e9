package org.trestle.protocol.stanza;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;

/**
 * Filters for the elements that recipients trust because only the server or a room may add them. Such elements are
 * removed when a sender supplies them itself.
 */
public final class SpoofedElementFilters {
    private static final String STANZA_ID = "urn:xmpp:sid:0";

    private static final List<String> ACCOUNT_NAMES = List.of("stanza-id", "delay", "x", "sent", "received");

    private static final List<String> ROOM_NAMES = List.of(
            "stanza-id",
            "delay",
            "x",
            "sent",
            "received",
            "result",
            "occupant-id",
            "retracted",
            "item",
            "status",
            "actor",
            "destroy",
            "invite",
            "decline",
            "password");

    private static final Set<String> ROOM_NAMESPACES = Set.of(
            "http://jabber.org/protocol/muc",
            "http://jabber.org/protocol/muc#user",
            STANZA_ID,
            "urn:xmpp:occupant-id:0",
            "urn:xmpp:mam:2",
            "urn:xmpp:message-retract:0",
            "urn:xmpp:message-retract:1");

    private SpoofedElementFilters() {}

    /**
     * Returns a filter for the elements that only the account's server may add: stanza IDs by this account (XEP-0359),
     * delay stamps from its server (XEP-0203), and carbon wrappers (XEP-0280).
     */
    public static ElementFilter ofAccount(Jid account) {
        return new ElementFilter(
                ACCOUNT_NAMES,
                element -> isCarbon(element)
                        || (element.is("stanza-id", STANZA_ID) && account.equals(jid(element, "by")))
                        || (isDelay(element) && isServerOf(account, jid(element, "from"))));
    }

    /**
     * Returns a filter for the elements that a room removes from its occupants' stanzas. These are the elements that
     * only the room itself may add, and the MUC element with which a client asks to join.
     */
    public static ElementFilter ofRoom(Jid room) {
        return new ElementFilter(
                ROOM_NAMES,
                element -> ROOM_NAMESPACES.contains(element.namespace())
                        || isCarbon(element)
                        || (isDelay(element) && mayPassForRoom(room, jid(element, "from"))));
    }

    /**
     * Returns whether clients could attribute a delay stamp with this {@code from} to the room. That is the case if
     * {@code from} is missing or invalid, has no localpart, or is an address in the room.
     */
    private static boolean mayPassForRoom(Jid room, @Nullable Jid from) {
        return from == null || from.local() == null || from.bare().equals(room.bare());
    }

    private static boolean isServerOf(Jid account, @Nullable Jid from) {
        return from != null && from.local() == null && from.domain().equals(account.domain());
    }

    /**
     * Returns whether the element is a carbon wrapper with content. An empty wrapper carries no message, and only
     * prevents copying.
     */
    private static boolean isCarbon(Element element) {
        return element.namespace().equals("urn:xmpp:carbons:2") && element.firstChild() != null;
    }

    /** Returns whether the element is a delay stamp of XEP-0203 or of its predecessor, XEP-0091. */
    private static boolean isDelay(Element element) {
        return element.is("delay", "urn:xmpp:delay") || element.is("x", "jabber:x:delay");
    }

    private static @Nullable Jid jid(Element element, String attribute) {
        String value = element.attribute(attribute);
        return value == null ? null : Jid.parseWithEncodedTenant(value);
    }
}
