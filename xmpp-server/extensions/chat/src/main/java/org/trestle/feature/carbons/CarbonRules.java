package org.trestle.feature.carbons;

import java.util.Set;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.JingleMessageDetector;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.route.RouteHooks.Direction;

/**
 * Decides which messages get carbon copies (XEP-0280 6.1): those of one-to-one conversations. Error messages are never
 * copied, because the server cannot tell whether the message that caused the error was private.
 */
final class CarbonRules {
    private static final String MUC_USER = "http://jabber.org/protocol/muc#user";

    /** Receipts (XEP-0184), chat states (XEP-0085), markers (XEP-0333), direct invitations (XEP-0249). */
    private static final Set<String> INSTANT_MESSAGING = Set.of(
            "urn:xmpp:receipts",
            "http://jabber.org/protocol/chatstates",
            "urn:xmpp:chat-markers:0",
            "jabber:x:conference");

    private CarbonRules() {}

    static boolean isEligible(Message message, Direction direction) {
        return switch (message.type()) {
            case GROUPCHAT, ERROR -> false;
            case CHAT -> !isPrivate(message.content()) && !isFromRoom(message, direction);
            case NORMAL ->
                !isPrivate(message.content())
                        && (message.child("body", Namespaces.CLIENT) != null
                                || isInvitation(message)
                                || isInstantMessaging(message));
            case HEADLINE -> !isPrivate(message.content()) && isInstantMessaging(message);
        };
    }

    /**
     * Returns whether the message must not be copied, because its sender has opted out of carbons or because it already
     * contains a carbon wrapper.
     */
    private static boolean isPrivate(Payload content) {

        return content.child("private", CarbonsFeature.NAMESPACE) != null
                || content.child("no-copy", "urn:xmpp:hints") != null
                || content.child("sent", CarbonsFeature.NAMESPACE) != null
                || content.child("received", CarbonsFeature.NAMESPACE) != null;
    }

    /**
     * Returns whether the message comes from a room. A room sends a private message to each joined resource itself, so
     * a carbon copy would be a duplicate.
     */
    private static boolean isFromRoom(Message message, Direction direction) {
        return direction == Direction.RECEIVED
                && message.from() instanceof FullJid
                && message.child("x", MUC_USER) != null
                && !isInvitation(message);
    }

    private static boolean isInvitation(Message message) {
        Element room = message.child("x", MUC_USER);
        return room != null && room.child("invite", MUC_USER) != null;
    }

    private static boolean isInstantMessaging(Message message) {
        for (Element child : message.children()) {
            if (INSTANT_MESSAGING.contains(child.namespace()) || JingleMessageDetector.isNamespace(child.namespace())) {
                return true;
            }
        }
        return false;
    }
}
