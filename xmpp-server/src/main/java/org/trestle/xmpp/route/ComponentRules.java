package org.trestle.xmpp.route;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.Directory;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Endpoints;

/** Which connection of a component gets a stanza (XEP-0114): the newest that can be reached. Any event loop. */
final class ComponentRules {
    private final Directory directory;
    private final Delivery delivery;
    private final Bounces bounces;
    private final MovingComponents moving;
    private final Endpoints endpoints;
    private final ComponentWays ways;
    private final BooleanSupplier tracks;

    /** {@code tracks}: whether other nodes say what they have given to components. */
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
     * On the event loop of the sender.
     *
     * @param without a connection that has turned out to be gone although the directory may still name it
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

    /** One that is asked to go takes what comes until its stream ends; then it is waited for. */
    private void nowhere(String domain, Transit transit) {
        Endpoint leaving = moving.isMoving(domain) ? endpoints.ofAudience(Endpoint.COMPONENT_AUDIENCE + domain) : null;
        boolean isTaken = leaving != null && delivery.hand(leaving, Recipient.ONLY, transit);
        if (!isTaken && !moving.keep(domain, transit)) {
            bounces.bounce(transit.asSent(), Bounces.COMPONENT_AWAY);
        }
    }

    /** An older connection takes the place of one that is gone. */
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
