package org.trestle.xmpp.session;

import org.trestle.protocol.jid.Jid;

/**
 * A recent change of an account's contact, which a session of the account may have missed while it moved.
 *
 * @param contact a bare JID whose roster item has changed, or a full JID whose presence may have ended
 * @param lostTo whether the account has stopped receiving the contact's presence
 * @param lostFrom whether the contact has stopped receiving the account's presence
 */
public record ContactChange(Jid contact, boolean lostTo, boolean lostFrom) {}
