package org.trestle.xmpp.feature;

import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;

/** Wraps a handler that stores data for an account, and refuses anonymous users (XEP-0175) and guests. */
public record AccountsOnlyIqHandler(FeatureServices services, IqHandler handler) implements IqHandler {
    public static final StanzaError REFUSAL =
            StanzaError.of(StanzaError.Condition.NOT_ALLOWED, "nothing is stored for anonymous users and guests");

    @Override
    public void handle(IqRequest request) {
        Jid from = request.iq().from();
        if (from != null && services.accounts().isTemporary(from.bare().toString())) {
            request.refuse(services.reported(request.iq(), REFUSAL));
        } else {
            handler.handle(request);
        }
    }
}
