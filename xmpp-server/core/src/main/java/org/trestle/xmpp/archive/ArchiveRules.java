package org.trestle.xmpp.archive;

import java.util.List;
import java.util.Set;
import org.trestle.protocol.stanza.ElementFilter;
import org.trestle.protocol.stanza.JingleMessageDetector;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/** Decides by its type and content whether a message belongs in an archive (XEP-0313 6.1.1, XEP-0334). */
public final class ArchiveRules {
    private static final String HINTS = "urn:xmpp:hints";
    private static final String MUC_USER = "http://jabber.org/protocol/muc#user";

    private static final ElementFilter HINT_NAMES = new ElementFilter(
            List.of("no-store", "no-permanent-store"),
            element -> element.namespace().equals(HINTS));

    /** The namespaces of elements that make a message worth archiving even if it has no body. */
    private static final Set<String> CONTENT = Set.of(
            "eu.siacs.conversations.axolotl", // Legacy OMEMO encryption (XEP-0384).
            "urn:xmpp:omemo:2",
            "urn:xmpp:eme:0", // Explicit Message Encryption (XEP-0380), which marks any encrypted message.
            "urn:xmpp:openpgp:0",
            "jabber:x:encrypted",
            "jabber:x:conference", // Direct invitations to rooms (XEP-0249).
            "jabber:x:oob",
            "urn:xmpp:sfs:0", // Stateless file sharing (XEP-0447).
            "urn:xmpp:call-invites:0",
            "urn:xmpp:reactions:0",
            "urn:xmpp:message-retract:1",
            "urn:xmpp:fasten:0");

    private ArchiveRules() {}

    /** Returns whether a message belongs in the archive of an account. */
    public static boolean isArchivable(Message message) {
        return (message.type() == Message.Type.CHAT || message.type() == Message.Type.NORMAL)
                && isArchivable(message.content());
    }

    /** Returns whether the content of a message is worth archiving, and its sender allows that. */
    public static boolean isArchivable(Payload content) {
        return !forbidsArchiving(content)
                && (content.hasChild("body", Namespaces.CLIENT)
                        || content.elements().stream().anyMatch(ArchiveRules::isContent));
    }

    public static boolean forbidsArchiving(Payload content) {
        return HINT_NAMES.isIn(content)
                && content.elements().stream()
                        .anyMatch(child -> HINT_NAMES.names().contains(child.name())
                                && child.namespace().equals(HINTS));
    }

    private static boolean isContent(Element child) {
        return switch (child.namespace()) {
            case HINTS -> child.name().equals("store");
            case MUC_USER -> child.child("invite", MUC_USER) != null;
            case "urn:xmpp:receipts" -> child.name().equals("received");
            case "urn:xmpp:chat-markers:0" -> !child.name().equals("markable");
            default -> CONTENT.contains(child.namespace()) || JingleMessageDetector.isNamespace(child.namespace());
        };
    }
}
