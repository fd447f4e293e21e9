package org.trestle.xmpp.route;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.component.ComponentRouter;
import org.trestle.xmpp.route.delivery.SenderEndListener;
import org.trestle.xmpp.route.delivery.StanzaDispatcher;
import org.trestle.xmpp.session.UserSession;

/** Connects the {@link BridgeHandover} to the parts of the router. */
record HandoverRouting(
        RouteHooks hooks, StanzaDispatcher delivery, ComponentRouter components, SenderEndListener presence)
        implements BridgeHandover.Routing {
    @Override
    public boolean sendFirst(ComponentConnectionEntry connection, Stanza stanza, @Nullable UserSession sender) {
        return hooks.applyFilters(stanza, sender) == null
                && delivery.deliverTo(
                        connection.node(),
                        connection.connection(),
                        RecipientSelectionMode.EACH,
                        new Envelope(stanza, sender, 0));
    }

    @Override
    public void advanceQueues() {
        components.advanceQueues();
    }

    @Override
    public void withdrawPresence(String domain, String instance) {
        presence.withdrawPresence(domain, instance::equals);
    }
}
