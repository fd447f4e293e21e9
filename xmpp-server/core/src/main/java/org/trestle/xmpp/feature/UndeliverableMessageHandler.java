package org.trestle.xmpp.feature;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/** Handles normal and chat messages for an account that has no resource to receive them (RFC 6121 8.5.2.2.1). */
@FunctionalInterface
public interface UndeliverableMessageHandler {

    /**
     * Handles a message that no resource can receive. Runs on an event loop of the sender's node, or of the node that
     * last had the recipient, and must not block.
     *
     * @param account may not exist
     * @param origin identifies the message if its sender resends it
     * @return true if the message was consumed; false to try the next handler. After the last handler, the sender gets
     *     {@code service-unavailable}
     */
    boolean handle(Message message, BareJid account, @Nullable StanzaSource sender, StanzaOrigin origin);
}
