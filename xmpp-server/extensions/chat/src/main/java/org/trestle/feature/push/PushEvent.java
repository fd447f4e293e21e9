package org.trestle.feature.push;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * A message that is worth waking a device for: one with a body, encrypted content, an invitation or a call proposal.
 *
 * @param body the start of the text; null if the message has none or is encrypted
 * @param call whether the message proposes a call (XEP-0353)
 */
record PushEvent(String sender, @Nullable String body, boolean call) {
    private static final int MAX_BODY_CODE_POINTS = 255;
    private static final String MUC_USER = "http://jabber.org/protocol/muc#user";

    /** Explicit Message Encryption (XEP-0380), the two versions of OMEMO, and the two OpenPGP protocols. */
    private static final Set<String> ENCRYPTED = Set.of(
            "urn:xmpp:eme:0",
            "eu.siacs.conversations.axolotl",
            "urn:xmpp:omemo:2",
            "urn:xmpp:openpgp:0",
            "jabber:x:encrypted");

    /** Returns the event for a stanza to this account, or null if the stanza can wait until the device connects. */
    static @Nullable PushEvent of(Stanza stanza, BareJid account) {
        Jid from = stanza.from();
        if (!(stanza instanceof Message message)
                || from == null
                || message.isError()
                || message.type() == Message.Type.HEADLINE) {
            return null;
        }
        Element copied = from.equals(account) ? receivedCopy(message) : null;
        if (copied == null) {
            return of(from.toString(), message.children());
        }
        String sender = copied.attribute("from");
        return sender == null ? null : of(sender, copied.children());
    }

    /**
     * Returns the message that is wrapped in a {@code received} carbon copy (XEP-0280), or null if this is no such
     * copy.
     */
    private static @Nullable Element receivedCopy(Message message) {
        Element received = message.child("received", "urn:xmpp:carbons:2");
        Element forwarded = received == null ? null : received.child("forwarded", "urn:xmpp:forward:0");
        return forwarded == null ? null : forwarded.child("message", Namespaces.CLIENT);
    }

    private static @Nullable PushEvent of(String sender, List<Element> content) {
        String body = null;
        boolean encrypted = false;
        boolean invitation = false;
        for (Element child : content) {
            if (child.is("propose", "urn:xmpp:jingle-message:0")) {
                return new PushEvent(sender, null, true);
            }
            if (body == null && child.is("body", Namespaces.CLIENT)) {
                body = shortened(child.text());
            }
            encrypted |= ENCRYPTED.contains(child.namespace());
            invitation |= child.is("x", "jabber:x:conference")
                    || (child.is("x", MUC_USER) && child.child("invite", MUC_USER) != null);
        }
        return body != null || encrypted || invitation ? new PushEvent(sender, encrypted ? null : body, false) : null;
    }

    private static String shortened(String text) {
        return text.codePointCount(0, text.length()) <= MAX_BODY_CODE_POINTS
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_BODY_CODE_POINTS));
    }
}
