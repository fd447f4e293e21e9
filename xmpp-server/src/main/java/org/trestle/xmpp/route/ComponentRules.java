package org.trestle.xmpp.route;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.Directory;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Endpoints;

/**
 * Selects the connection of a component (XEP-0114) that gets a stanza: the newest reachable one. Called on any event
 * loop.
 */
final class ComponentRules {
    private final Directory directory;
    private final Delivery delivery;
    private final Bounces bounces;
    private final MovingComponents moving;
    private final Endpoints endpoints;
    private final ComponentWays ways;
    private final BooleanSupplier tracks;

    /** @param tracks whether other nodes send delivery receipts for components */
    ComponentRules(
            Directory directory,
            Delivery delivery,
            Bounces bounces,
            MovingComponents moving,
            Endpoints endpoints,
            ComponentWays ways,
            BooleanSupplier tracks) {
        this.ways = ways;
        this.tracks = tracks;
        this.directory = directory;
        this.delivery = delivery;
        this.bounces = bounces;
        this.moving = moving;
        this.endpoints = endpoints;
    }

    /**
     * Routes a stanza to a component. Runs on the sender's event loop.
     *
     * @param without a connection that was found to be closed, although the directory may still list it
     */
    void take(String domain, Transit transit, @Nullable String without) {
        if (moving.isBehind(domain, transit)) {
            return;
        }
        Attachment active = directory.active(domain);
        if (ways.isOpen(domain, active)) {
            if (moving.block(domain, transit)) {
                ways.await(domain);
            } else {
                bounces.bounce(transit.asSent(), Bounces.COMPONENT_AWAY);
            }
        } else if (active == null) {
            nowhere(domain, transit);
        } else if (active.connection().equals(without) || !to(active, Recipient.ADDRESS, transit)) {
            standby(domain, transit, without == null ? active.connection() : without);
        }
    }

    private boolean to(Attachment connection, Recipient recipient, Transit transit) {
        boolean isTracked =
                tracks.getAsBoolean() && !delivery.isHere(connection.node()) && transit.hops() <= Transit.MAX_HOPS;
        if (!isTracked) {
            return delivery.to(connection.node(), connection.connection(), recipient, transit);
        }
        ComponentWays.Outcome outcome = ways.send(connection, transit);
        if (outcome == ComponentWays.Outcome.REFUSED) {
            bounces.bounce(transit.asSent(), Bounces.SLOW);
        }
        return outcome != ComponentWays.Outcome.UNREACHABLE;
    }

    /**
     * Handles a stanza for a component without a directory entry. A connection that is being drained gets stanzas until
     * its stream ends; after that they are buffered until the component reconnects.
     */
    private void nowhere(String domain, Transit transit) {
        Endpoint leaving = moving.isMoving(domain) ? endpoints.ofAudience(Endpoint.COMPONENT_AUDIENCE + domain) : null;
        boolean isTaken = leaving != null && delivery.hand(leaving, Recipient.ONLY, transit);
        if (!isTaken && !moving.keep(domain, transit)) {
            bounces.bounce(transit.asSent(), Bounces.COMPONENT_AWAY);
        }
    }

    /** Falls back to an older connection when a newer one is gone. */
    private void standby(String domain, Transit transit, String gone) {
        long below = Long.MAX_VALUE;
        for (Attachment attachment : directory.attachments(domain)) {
            if (attachment.connection().equals(gone)) {
                below = attachment.index();
            }
        }
        for (Attachment attachment : directory.attachments(domain)) {
            if (attachment.index() < below && to(attachment, Recipient.ONLY, transit)) {
                return;
            }
        }
        if (!moving.keep(domain, transit)) {
            bounces.bounce(transit.asSent(), Bounces.COMPONENT_AWAY);
        }
    }
}
