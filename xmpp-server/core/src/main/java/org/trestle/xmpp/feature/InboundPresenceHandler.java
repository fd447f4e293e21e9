package org.trestle.xmpp.feature;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.StanzaSource;

/** Handles subscriptions and probes that components and other servers send to accounts (RFC 6121 3, 4.3.2). */
@FunctionalInterface
public interface InboundPresenceHandler {

    /**
     * Handles a subscription stanza or a probe. Runs on an event loop of the sender's or the recipient's node, and must
     * not block.
     *
     * @param account may not exist
     * @return false if the presence should be delivered unchanged to the account's available resources
     */
    boolean handle(Presence presence, BareJid account, @Nullable StanzaSource sender);
}
