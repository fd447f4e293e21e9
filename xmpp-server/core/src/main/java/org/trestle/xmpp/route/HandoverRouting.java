package org.trestle.xmpp.route;

import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.handover.BridgeHandover;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.component.ComponentRouter;
import org.trestle.xmpp.route.delivery.SenderEndListener;
import org.trestle.xmpp.route.delivery.StanzaDispatcher;
import org.trestle.xmpp.session.UserSession;

/** Connects the {@link BridgeHandover} to the parts of the router. */
record HandoverRouting(
        RouteHooks hooks,
        StanzaDispatcher delivery,
        ComponentRouter components,
        SenderEndListener presence,
        Endpoints endpoints,
        StanzaRouter router)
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
    public boolean isAllowed(Stanza stanza, UserSession sender) {
        return hooks.applyFilters(stanza, sender) == null;
    }

    @Override
    public boolean queuesDeparture(UserSession session, Jid call) {
        return components.queues(session.id(), presenceFor(call, Presence.Type.UNAVAILABLE));
    }

    @Override
    public boolean hasJoinInFlight(UserSession session, Jid call) {
        return components.hasUnconfirmed(session.id(), presenceFor(call, Presence.Type.AVAILABLE));
    }

    private static Predicate<Stanza> presenceFor(Jid call, Presence.Type type) {
        return stanza -> stanza instanceof Presence presence
                && presence.type() == type
                && call.equals(Envelope.recipient(stanza).bare());
    }

    @Override
    public void sendJoin(ComponentConnectionEntry connection, Presence join, String session) {
        deliver(endpoints.get(connection.connection()), new Envelope(join, null, 0, session, 0));
    }

    @Override
    public void write(ComponentConnectionEntry connection, Stanza stanza) {
        Endpoint bridge = endpoints.get(connection.connection());
        if (bridge != null) {
            bridge.onLoop(() -> bridge.deliver(stanza, null));
        }
    }

    @Override
    public void route(Stanza stanza) {
        router.route(stanza, null);
    }

    private void deliver(@Nullable Endpoint endpoint, Envelope envelope) {
        if (endpoint != null) {
            delivery.deliverLocally(endpoint, RecipientSelectionMode.EACH, envelope);
        }
    }

    @Override
    public void advanceQueues() {
        components.advanceQueues();
    }

    @Override
    public void withdrawPresence(String domain, BiPredicate<Jid, String> isWithdrawn) {
        presence.withdrawPresence(domain, isWithdrawn);
    }
}
