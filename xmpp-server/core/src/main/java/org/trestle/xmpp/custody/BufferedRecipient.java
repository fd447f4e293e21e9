package org.trestle.xmpp.custody;

import org.trestle.cluster.api.Binding;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;

/** The session for whose failover a stanza is buffered, and how the stanza has selected it. */
public record BufferedRecipient(String account, String resource, String session, RecipientSelectionMode mode) {
    public static BufferedRecipient of(Binding session, RecipientSelectionMode mode) {
        return new BufferedRecipient(session.account(), session.resource(), session.session(), mode);
    }
}
