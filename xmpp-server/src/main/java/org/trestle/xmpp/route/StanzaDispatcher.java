package org.trestle.xmpp.route;

import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.Priority;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.session.PeerPriorities;
import org.trestle.xmpp.session.StanzaSource;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;

/** The last step of routing: passes a stanza to a local endpoint on its event loop, or to another node. */
final class StanzaDispatcher {

    /** Routes a stanza again by its address, excluding an endpoint that was found to be gone. */
    interface Rerouter {
        void reroute(Envelope transit, String endpoint);
    }

    private final Supplier<NodeId> self;
    private final Directory directory;
    private final Endpoints endpoints;
    private final FailoverBuffer failoverBuffer;
    private final BusLink link;
    private final PresenceTracker watch;
    private final StanzaBouncer bounces;
    private final RouteMeters meters;
    private final PeerPriorities priorities;
    private final Rerouter reroute;

    StanzaDispatcher(
            RouterParts parts,
            FailoverBuffer failoverBuffer,
            BusLink link,
            PresenceTracker watch,
            StanzaBouncer bounces,
            RouteMeters meters,
            Rerouter reroute) {
        this.self = parts.cluster()::self;
        this.directory = parts.cluster().directory();
        this.endpoints = parts.endpoints();
        this.failoverBuffer = failoverBuffer;
        this.link = link;
        this.watch = watch;
        this.bounces = bounces;
        this.meters = meters;
        this.priorities = parts.priorities();
        this.reroute = reroute;
    }

    boolean isHere(NodeId node) {
        return node.equals(self.get());
    }

    /**
     * Delivers to a session on any node, or buffers the stanza while the session fails over. Returns false if the
     * stanza was not handled.
     */
    boolean to(Binding session, RecipientMode recipient, Envelope transit) {
        boolean isHere = isHere(session.node());
        Endpoint here = isHere ? endpoints.get(session.session()) : null;
        if (failoverBuffer.buffer(session, recipient, transit, isHere && here == null)) {
            return true;
        }
        if (isHere && here == null) {
            here = endpoints.get(session.session()); // The session may have been registered since the first lookup.
        }
        return isHere
                ? here != null && deliverLocally(here, recipient, transit)
                : to(session.node(), session.session(), recipient, transit);
    }

    /**
     * Delivers to an endpoint on the given node. Returns false, without handling the stanza, if the endpoint is missing
     * or unreachable.
     */
    boolean to(NodeId node, String endpoint, RecipientMode recipient, Envelope transit) {
        if (isHere(node)) {
            Endpoint here = endpoints.get(endpoint);
            return here != null && deliverLocally(here, recipient, transit);
        }
        return transit.hops() <= Envelope.MAX_HOPS
                && link.send(node, recipient, recipient == RecipientMode.ADDRESS ? null : endpoint, transit);
    }

    /** Delivers a stanza that another node has addressed to a specific endpoint. */
    void arrived(@Nullable String endpoint, RecipientMode recipient, Envelope transit) {
        Endpoint here = endpoint == null ? null : endpoints.get(endpoint);
        if (here == null || !deliverLocally(here, recipient, transit)) {
            handleMiss(endpoint == null ? "" : endpoint, here, recipient, transit);
        }
    }

    /** Delivers to a local endpoint on its event loop. Returns false if that loop has shut down. */
    boolean deliverLocally(Endpoint endpoint, RecipientMode recipient, Envelope transit) {
        if (endpoint.loop().inEventLoop()) {
            deliver(endpoint, recipient, transit);
            return true;
        }
        Stanza stanza = transit.stanza();
        Priority sender = senderOf(transit);
        boolean refusable = sender != null && Endpoint.isRefusable(stanza, sender);
        if (!endpoint.reserve(stanza, sender != null && refusable ? sender : Priority.RESERVED)) {
            if (refusable) {
                refuse(endpoint, transit);
            } else {
                overrun(endpoint, transit);
            }
            return true;
        }
        Endpoint paused = transit.source() instanceof Endpoint local && endpoint.isBacklogged() ? local : null;
        Object holder = paused == null ? transit : new Object();
        if (paused != null) {
            paused.hold(holder);
        }
        try {
            endpoint.loop().execute(() -> {
                endpoint.unreserve(stanza);
                if (paused != null) {
                    paused.release(holder);
                }
                deliver(endpoint, recipient, transit);
            });
            return true;
        } catch (RejectedExecutionException stopped) {
            endpoint.unreserve(stanza);
            return false;
        }
    }

    /** Returns the priority of the sender, or null for the server's own stanzas. */
    private @Nullable Priority senderOf(Envelope transit) {
        return transit.source() == null ? priorities.ofUnknownSender(transit.stanza()) : transit.priority();
    }

    private void deliver(Endpoint endpoint, RecipientMode recipient, Envelope transit) {
        Stanza stanza = transit.stanza();
        if (endpoint instanceof ClientSession session && session.isOvertaken(stanza, transit.hops())) {
            overtaken(recipient, stanza);
            return;
        }
        deliverInOrder(endpoint, recipient, transit);
    }

    /** Drops or bounces a stanza that a later one of the same sender has overtaken. */
    private void overtaken(RecipientMode recipient, Stanza stanza) {
        if (stanza instanceof Presence || recipient == RecipientMode.EACH) {
            meters.dropped(StanzaDropReason.OVERTAKEN);
        } else {
            bounces.bounce(stanza, StanzaBouncer.OVERTAKEN);
        }
    }

    private void deliverInOrder(Endpoint endpoint, RecipientMode recipient, Envelope transit) {
        Stanza stanza = transit.stanza();
        Presence presence = stanza instanceof Presence given ? given : null;
        if (transit.sequenceNumber() != 0 && !endpoint.isNew(transit.session(), transit.sequenceNumber())) {
            meters.dropped(StanzaDropReason.TWICE);
            skipped(endpoint, transit);
            return;
        }
        if (presence != null
                && presence.type() == Presence.Type.AVAILABLE
                && watch.refuses(presence, transit, endpoint)) {
            refuse(endpoint, transit);
            return;
        }
        boolean wasAvailable = presence != null
                && presence.type() == Presence.Type.UNAVAILABLE
                && watch.isTracked(presence, transit.source(), endpoint);
        if (presence != null
                && presence.type() == Presence.Type.UNAVAILABLE
                && !watch.onUnavailable(presence, transit.source(), endpoint)
                && transit.hops() > 0) {
            meters.dropped(StanzaDropReason.GOODBYE_TWICE);
            skipped(endpoint, transit);
            return;
        }
        Endpoint.Delivery delivery = presence != null && presence.type() == Presence.Type.PROBE
                ? endpoint.probed(presence, transit.source())
                : endpoint.deliver(stanza, transit.source(), recipient == RecipientMode.EACH, senderOf(transit));
        if (delivery == Endpoint.Delivery.REFUSED && wasAvailable) {
            // The recipient believes the sender to be available, so it gets the departure without the sender's content.
            delivery = endpoint.deliver(
                    Presence.of(Presence.Type.UNAVAILABLE, stanza.from(), stanza.to()), transit.source(), true, null);
        }
        switch (delivery) {
            case TAKEN -> {
                meters.count(RouteOutcome.DELIVERED);
                if (presence != null && presence.type() == Presence.Type.AVAILABLE) {
                    watch.onAvailable(presence, transit, endpoint);
                }
            }
            case REFUSED -> refuse(endpoint, transit);
            case FULL -> overrun(endpoint, transit);
            case CLOSED -> handleMiss(endpoint.id(), endpoint, recipient, transit);
        }
    }

    /** Answers the sender if the stanza allows an answer. The recipient's stream continues. */
    private void refuse(Endpoint endpoint, Envelope transit) {
        skipped(endpoint, transit);
        bounces.bounce(transit.stanza(), StanzaBouncer.SLOW);
    }

    /** Ends the recipient's stream, because a stanza that is not {@linkplain Endpoint#isRefusable refusable} has no room. */
    private void overrun(Endpoint endpoint, Envelope transit) {
        skipped(endpoint, transit);
        meters.dropped(StanzaDropReason.TO_SLOW);
        endpoint.overrun();
    }

    private static void skipped(Endpoint endpoint, Envelope transit) {
        StanzaSource source = transit.source();
        if (source != null && RemoteSource.isTrackedBySender(transit)) {
            endpoint.onLoop(() -> endpoint.skipped(source));
        }
    }

    /**
     * Handles a stanza that its endpoint did not accept.
     *
     * @param tried the local endpoint with that ID, if there was one
     */
    private void handleMiss(String endpoint, @Nullable Endpoint tried, RecipientMode recipient, Envelope transit) {
        if (RemoteSource.isTrackedBySender(transit)) {
            return;
        }
        Binding moved = transit.hops() > Envelope.MAX_HOPS ? null : movedSession(endpoint, tried, transit.stanza());
        if (moved == null || !to(moved, recipient, transit.nextHop())) {
            endpointEnded(endpoint, recipient, transit);
        }
    }

    /**
     * Returns the directory entry of the intended session if it has moved away, is failing over, or has just arrived
     * here.
     */
    private @Nullable Binding movedSession(String endpoint, @Nullable Endpoint tried, Stanza stanza) {
        Jid to = stanza.to();
        if (to != null && !endpoint.isEmpty()) {
            for (Binding binding : directory.bindings(to.bare().toString())) {
                if (binding.session().equals(endpoint)) {
                    boolean isTried = tried != null && endpoints.get(endpoint) == tried;
                    return binding.waiting() || !isHere(binding.node()) || !isTried ? binding : null;
                }
            }
        }
        return null;
    }

    /** Drops, bounces or reroutes a stanza whose endpoint has ended. */
    void endpointEnded(String endpoint, RecipientMode recipient, Envelope transit) {
        if (recipient == RecipientMode.EACH) {
            meters.dropped(StanzaDropReason.COPY);
        } else if (transit.hops() > Envelope.MAX_HOPS) {
            bounces.bounce(transit.stanza(), StanzaBouncer.LOST_ON_THE_WAY);
        } else {
            reroute.reroute(transit.nextHop(), endpoint);
        }
    }
}
