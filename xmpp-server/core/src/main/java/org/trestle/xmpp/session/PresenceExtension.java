package org.trestle.xmpp.session;

import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;

/** Lets a feature take part in the presence of accounts. The methods must not block. */
public interface PresenceExtension {
    PresenceExtension NONE = new PresenceExtension() {};

    /**
     * Returns the presence to send in place of a client's available presence, whether broadcast or directed. The
     * default returns it unchanged. Runs on the session's event loop.
     */
    default Presence outgoing(UserSession session, Presence presence) {
        return presence;
    }

    /** Called on one node, on an event loop, when a contact has become a subscriber to the presence of a connected account. */
    default void subscriberAdded(BareJid account, Jid contact) {}
}
