package org.trestle.xmpp.route.delivery;

import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.NodeId;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;

/** Passes a stanza to a session that the routing rules have chosen. {@link StanzaDispatcher} implements it. */
public interface SessionDelivery {
    /**
     * Delivers to a session on any node, or buffers the stanza while the session fails over. Returns false if the
     * stanza was not handled.
     */
    boolean deliverTo(Binding session, RecipientSelectionMode recipient, Envelope envelope);

    boolean isLocal(NodeId node);
}
