package org.trestle.feature.muc.protocol;

import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;

/**
 * Forwards requests for an occupant's vCard or PEP items to the occupant's account instead of its client (XEP-0045
 * 17.4). The account sees the requester's occupant JID, and the requester never sees the account's JID.
 *
 * <p>This class keeps no state, because the reply may arrive on another node. Instead, the ID of the forwarded IQ
 * identifies the sessions of the requester and of the queried occupant.
 */
final class OccupantVCardPepForwarder {
    private static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    private static final String ID_PREFIX = "account~";

    private OccupantVCardPepForwarder() {}

    /**
     * Returns whether this IQ to an occupant is forwarded to the occupant's account instead of its client. This applies
     * to vCard requests and to PEP requests for items. Other PEP requests are not forwarded, because their results
     * would reveal real JIDs.
     */
    static boolean isForAccount(Iq iq) {
        if (iq.type() != Iq.Type.GET) {
            return false;
        }
        Element pubsub = iq.child("pubsub", PUBSUB);
        return (pubsub != null
                        && pubsub.firstChild() != null
                        && pubsub.firstChild().is("items", PUBSUB))
                || iq.child("vCard", "vcard-temp") != null
                || iq.child("vcard", "urn:ietf:params:xml:ns:vcard-4.0") != null;
    }

    /** Rewrites a request to an occupant for forwarding to that occupant's bare JID. */
    static Iq request(Iq iq, LiveRoom room, Occupant requester, Occupant receiver) {
        String id = ID_PREFIX + requester.marker() + "~" + receiver.marker() + "~" + iq.id();
        return new Iq(
                iq.type(), receiver.jid().bare(), room.occupantJid(requester.nick()), id, iq.lang(), iq.content());
    }

    /** Returns whether this stanza for a room claims to be the reply to a forwarded request. */
    static boolean isReply(Iq iq) {
        return !iq.isRequest()
                && iq.id().startsWith(ID_PREFIX)
                && iq.from() != null
                && iq.from().resource() == null;
    }

    /**
     * Rewrites an account's reply to a forwarded request for delivery to the requester. Returns null if the requester
     * or the queried occupant has left the room.
     */
    static @Nullable Iq reply(Iq iq, LiveRoom room, String requesterNick) {
        String[] parts = iq.id().substring(ID_PREFIX.length()).split("~", 3);
        if (parts.length < 3) {
            return null;
        }
        Occupant requester = room.sessions(requesterNick).stream()
                .filter(each -> each.marker().equals(parts[0]))
                .findFirst()
                .orElse(null);
        Occupant receiver = room.occupants().stream()
                .filter(each ->
                        each.jid().bare().equals(iq.from()) && each.marker().equals(parts[1]))
                .findFirst()
                .orElse(null);
        return requester == null || receiver == null
                ? null
                : new Iq(
                        iq.type(),
                        requester.jid(),
                        room.occupantJid(receiver.nick()),
                        parts[2],
                        iq.lang(),
                        withoutPublishers(iq));
    }

    /** Removes the attribute {@code publisher} from items, because it would disclose the real JID. */
    private static Payload withoutPublishers(Iq iq) {
        Element pubsub = iq.child("pubsub", PUBSUB);
        Element items = pubsub == null ? null : pubsub.child("items", PUBSUB);
        if (items == null || items.children().stream().allMatch(item -> item.attribute("publisher") == null)) {
            return iq.content();
        }
        Element.Builder anonymous = Element.of("items", PUBSUB).attribute("node", items.attribute("node"));
        items.children()
                .forEach(item -> anonymous.child(Element.of("item", PUBSUB)
                        .attribute("id", item.attribute("id"))
                        .child(item.firstChild())
                        .build()));
        return Payload.of(Element.of("pubsub", PUBSUB).child(anonymous.build()).build());
    }
}
