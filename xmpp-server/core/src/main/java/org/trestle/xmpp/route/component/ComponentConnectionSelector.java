package org.trestle.xmpp.route.component;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.delivery.StanzaBouncer;
import org.trestle.xmpp.route.delivery.StanzaDispatcher;

/**
 * Selects the connection of a component (XEP-0114) that gets a stanza: the newest reachable one. Called on any event
 * loop.
 */
final class ComponentConnectionSelector {
    private final ClusterSessionDirectory directory;
    private final StanzaDispatcher delivery;
    private final StanzaBouncer bounces;
    private final ComponentReconnectBuffer reconnectBuffer;
    private final Endpoints endpoints;
    private final ComponentResendQueue resendQueue;
    private final BooleanSupplier receiptsEnabled;

    /** @param receiptsEnabled whether other nodes send delivery receipts for components */
    ComponentConnectionSelector(
            ClusterSessionDirectory directory,
            StanzaDispatcher delivery,
            StanzaBouncer bounces,
            ComponentReconnectBuffer reconnectBuffer,
            Endpoints endpoints,
            ComponentResendQueue resendQueue,
            BooleanSupplier receiptsEnabled) {
        this.resendQueue = resendQueue;
        this.receiptsEnabled = receiptsEnabled;
        this.directory = directory;
        this.delivery = delivery;
        this.bounces = bounces;
        this.reconnectBuffer = reconnectBuffer;
        this.endpoints = endpoints;
    }

    /**
     * Routes a stanza to a component. Runs on the sender's event loop.
     *
     * @param excludedConnection a connection that was found to be closed, although the directory may still list it
     */
    void route(String domain, Envelope envelope, @Nullable String excludedConnection) {
        if (reconnectBuffer.appendIfBuffering(domain, envelope)) {
            return;
        }
        ComponentConnectionEntry active = directory.active(domain);
        if (resendQueue.hasUnconfirmedElsewhere(domain, active)) {
            if (reconnectBuffer.block(domain, envelope)) {
                resendQueue.await(domain);
            } else {
                bounces.bounce(envelope.asSent(), StanzaBouncer.COMPONENT_DISCONNECTED);
            }
        } else if (active == null) {
            routeWithoutConnection(domain, envelope);
        } else if (active.connection().equals(excludedConnection)
                || !sendTo(active, RecipientSelectionMode.ADDRESS, envelope)) {
            routeToStandby(domain, envelope, excludedConnection == null ? active.connection() : excludedConnection);
        }
    }

    private boolean sendTo(ComponentConnectionEntry connection, RecipientSelectionMode recipient, Envelope envelope) {
        boolean isTracked = receiptsEnabled.getAsBoolean()
                && !delivery.isLocal(connection.node())
                && envelope.hops() <= Envelope.MAX_HOPS;
        if (!isTracked) {
            return delivery.deliverTo(connection.node(), connection.connection(), recipient, envelope);
        }
        ComponentResendQueue.Outcome outcome = resendQueue.send(connection, envelope);
        if (outcome == ComponentResendQueue.Outcome.REFUSED) {
            bounces.bounce(envelope.asSent(), StanzaBouncer.QUEUE_FULL);
        }
        return outcome != ComponentResendQueue.Outcome.UNREACHABLE;
    }

    /**
     * Handles a stanza for a component that has no connection in the directory. If a connection on this node is being
     * drained and is still open, it gets the stanza. Otherwise the stanza is buffered until the component reconnects,
     * or bounced.
     */
    private void routeWithoutConnection(String domain, Envelope envelope) {
        Endpoint draining = reconnectBuffer.isReconnecting(domain) ? endpoints.ofComponent(domain) : null;
        boolean delivered =
                draining != null && delivery.deliverLocally(draining, RecipientSelectionMode.ONLY, envelope);
        if (!delivered && !reconnectBuffer.buffer(domain, envelope)) {
            bounces.bounce(envelope.asSent(), StanzaBouncer.COMPONENT_DISCONNECTED);
        }
    }

    /**
     * Sends a stanza to an older connection of the component, because the newer one that was chosen has closed. If
     * there is none, the stanza is buffered until the component reconnects, or bounced.
     */
    private void routeToStandby(String domain, Envelope envelope, String closedConnection) {
        long below = Long.MAX_VALUE;
        for (ComponentConnectionEntry attachment : directory.attachments(domain)) {
            if (attachment.connection().equals(closedConnection)) {
                below = attachment.index();
            }
        }
        for (ComponentConnectionEntry attachment : directory.attachments(domain)) {
            if (attachment.index() < below && sendTo(attachment, RecipientSelectionMode.ONLY, envelope)) {
                return;
            }
        }
        if (!reconnectBuffer.buffer(domain, envelope)) {
            bounces.bounce(envelope.asSent(), StanzaBouncer.COMPONENT_DISCONNECTED);
        }
    }
}
