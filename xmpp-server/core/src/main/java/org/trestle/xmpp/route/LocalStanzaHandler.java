package org.trestle.xmpp.route;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/**
 * Handles the stanzas that the server answers itself. The features implement this interface, and it is called on the
 * sender's event loop. If the requesting connection is on this node, the response is written directly to it. A
 * component can have several connections, and a response routed by address would reach only the active one.
 */
public interface LocalStanzaHandler {

    /** Returns the handler for stanzas addressed to a feature's own domain, such as the multi-user chat domain. */
    ServiceDomainStanzaHandler domains();

    /** Handles an IQ addressed to a local domain (RFC 6121 8.3, RFC 6120 10.5.2). */
    void server(Iq iq, @Nullable StanzaSource requester);

    /** Handles a message addressed to a local domain. Returns false if no feature handles it. */
    boolean serverMessage(Message message, ConnectedPeer sender);

    /** Handles an IQ addressed to a bare JID, on behalf of that account (RFC 6121 8.5.2.1.3). */
    void account(Iq iq, BareJid account, @Nullable StanzaSource requester);

    /**
     * Handles a subscription stanza (RFC 6121 3) or a probe (4.3.2) for an account from a sender that is not a local
     * account.
     *
     * @return false if no feature handled it, so that it goes to the available resources
     */
    boolean presence(Presence presence, BareJid account, @Nullable StanzaSource sender);

    /**
     * Handles a normal or chat message that no resource can receive now (RFC 6121 8.5.2.2.1, 8.5.4). The account may
     * not exist. A feature that accepts the message is responsible for it from then on.
     *
     * @return false if no feature accepted it, so that the sender gets an error
     */
    boolean undeliverable(Message message, BareJid account, @Nullable StanzaSource sender, StanzaOrigin origin);
}
