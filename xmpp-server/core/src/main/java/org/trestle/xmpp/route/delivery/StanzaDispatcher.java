package org.trestle.xmpp.route.delivery;

import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.OutboundQueueLimiter;
import org.trestle.xmpp.endpoint.Outbox;
import org.trestle.xmpp.endpoint.RoutingCharge;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.endpoint.duplicate.Arrival;
import org.trestle.xmpp.endpoint.order.RecipientDeliverySequencer;
import org.trestle.xmpp.handover.CallRecorder;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.route.bus.DeliveryReceipt;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.OtherNodeStanzaSource;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RouteOutcome;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.bus.StanzaDropReason;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.RebindOrderGuard;
import org.trestle.xmpp.session.SessionLifecycle;

/** The last step of routing: passes a stanza to a local endpoint on its event loop, or to another node. */
public final class StanzaDispatcher implements SessionDelivery {

    /** Routes a stanza again by its address, excluding an endpoint that was found to be gone. */
    public interface Rerouter {
        void reroute(Envelope envelope, String endpoint);
    }

    private final Supplier<NodeId> self;
    private final ClusterSessionDirectory directory;
    private final Endpoints endpoints;
    private final LogDeliveryQueue fromLog;
    private final FailoverBuffer failoverBuffer;
    private final RoutingFrameSender link;
    private final PresenceTracker presenceTracker;
    private final LeaseFence fence;
    private final CallRecorder calls;
    private final OpenRequestTracker requests;
    private final StanzaBouncer bounces;
    private final UndeliveredStanzaPolicy undelivered;
    private final RouteMeters meters;
    private final JidPriorityClassifier priorities;
    private final Rerouter reroute;
    private final QueuedSenders queuedSenders = new QueuedSenders();

    public StanzaDispatcher(
            RouterDependencies dependencies,
            FailoverBuffer failoverBuffer,
            RoutingFrameSender link,
            PresenceTracker presenceTracker,
            LeaseFence fence,
            OpenRequestTracker requests,
            StanzaBouncer bounces,
            UndeliveredStanzaPolicy undelivered,
            RouteMeters meters,
            Rerouter reroute) {
        this.self = dependencies.cluster()::self;
        this.directory = dependencies.cluster().directory();
        this.endpoints = dependencies.endpoints();
        this.fromLog = dependencies.delivery().fromLog();
        this.failoverBuffer = failoverBuffer;
        this.link = link;
        this.fence = fence;
        this.calls = dependencies.handover().recorder();
        this.requests = requests;
        this.presenceTracker = presenceTracker;
        this.bounces = bounces;
        this.undelivered = undelivered;
        this.meters = meters;
        this.priorities = dependencies.priorities();
        this.reroute = reroute;
    }

    @Override
    public boolean isLocal(NodeId node) {
        return node.equals(self.get());
    }

    @Override
    public boolean deliverTo(Binding session, RecipientSelectionMode recipient, Envelope envelope) {
        boolean isLocal = isLocal(session.node());
        Endpoint here = isLocal ? endpoints.get(session.session()) : null;
        // The session may be moving to this node. Another node can apply that move's log entry before this node does,
        // and then sends the session's stanzas here. Buffer them in that case. Forwarding them to the previous node
        // would pass them back and forth until they exceed the hop limit and are bounced.
        boolean mayBeArriving = isLocal ? here == null : envelope.source() instanceof OtherNodeStanzaSource;
        if (failoverBuffer.buffer(session, recipient, envelope, mayBeArriving)) {
            return true;
        }
        if (isLocal && here == null) {
            here = endpoints.get(session.session()); // The session may have been registered since the first lookup.
        }
        return isLocal
                ? here != null && deliverLocally(here, recipient, envelope)
                : deliverTo(session.node(), session.session(), recipient, envelope);
    }

    /**
     * Delivers to an endpoint on the given node. Returns false, without handling the stanza, if the endpoint is missing
     * or unreachable.
     */
    public boolean deliverTo(NodeId node, String endpoint, RecipientSelectionMode recipient, Envelope envelope) {
        if (isLocal(node)) {
            Endpoint here = endpoints.get(endpoint);
            return here != null && deliverLocally(here, recipient, envelope);
        }
        return envelope.hops() <= Envelope.MAX_HOPS
                && link.send(node, recipient, recipient == RecipientSelectionMode.ADDRESS ? null : endpoint, envelope);
    }

    /**
     * Requests the current presence of a sender whose broadcast has just been delivered late. The sender may have broadcast a
     * newer one from its next node, which the late one has replaced.
     */
    public void refreshIfSenderHasMoved(Envelope late) {
        if (late.sequenceNumber() == 0
                && late.stanza() instanceof Presence presence
                && presence.isAvailability()
                && presence.from() instanceof FullJid from) {
            presenceTracker.refresher().onResent(from, late);
        }
    }

    /** Delivers a stanza that another node has addressed to a specific endpoint. */
    public void deliverFromNode(@Nullable String endpoint, RecipientSelectionMode recipient, Envelope envelope) {
        Endpoint here = endpoint == null ? null : endpoints.get(endpoint);
        // A session that has moved or is failing over stays registered until its state has been captured. Stanzas that
        // are routed by their address are already forwarded or buffered then, and this one must not overtake them.
        Binding now = here instanceof ClientSession session ? bindingOf(session) : null;
        boolean hasMoved = now != null && (now.waiting() || !isLocal(now.node()));
        if (now != null && !hasMoved) {
            failoverBuffer.releaseEarlier(now); // The session may have arrived here just now.
        }
        // An ended session stays registered for a while too. If the stanza were rerouted from that session's event
        // loop, the sender's next stanza could reach the new session first.
        boolean hasEnded = here instanceof ClientSession && here.isClosed();
        if (here == null || hasMoved || hasEnded || !deliverLocally(here, recipient, envelope)) {
            handleMiss(endpoint == null ? "" : endpoint, here, recipient, envelope);
        }
    }

    private @Nullable Binding bindingOf(ClientSession session) {
        FullJid jid = session.address();
        Binding now = directory.binding(jid.bareJid().toString(), jid.resource());
        return now != null && now.session().equals(session.id()) ? now : null;
    }

    /** Delivers to a local endpoint on its event loop. Returns false if that loop has shut down. */
    public boolean deliverLocally(Endpoint endpoint, RecipientSelectionMode recipient, Envelope envelope) {
        boolean onLoop = endpoint.loop().inEventLoop() && !queuedSenders.contains(endpoint, envelope.session());
        // A stanza from the log that is still queued for the endpoint may be an earlier one from the same sender.
        RecipientDeliverySequencer order = endpoint.congestion().queued();
        long position = order.position();
        if (onLoop && order.isDue(position)) {
            deliver(endpoint, recipient, envelope);
            return true;
        }
        if (order.isBehindLog(position)) {
            fromLog.requestClose();
        }
        Stanza stanza = envelope.stanza();
        Priority sender = senderOf(envelope);
        boolean refusable = sender != null && OutboundQueueLimiter.isRefusable(stanza, sender);
        // A component's queue on this node holds a charge until the stanza is confirmed.
        RoutingCharge reserved = envelope.isTracked() && !(envelope.source() instanceof OtherNodeStanzaSource)
                ? endpoint.congestion().reserveCharged(stanza)
                : endpoint.congestion()
                        .reserve(stanza, envelope.source(), sender != null && refusable ? sender : Priority.RESERVED);
        if (reserved == null && !envelope.isTracked()) {
            if (refusable) {
                refuse(endpoint, envelope);
            } else {
                overrun(endpoint, envelope);
            }
            return true;
        }
        // A tracked stanza may be a duplicate, so only the event loop can refuse it. Its queue's limit bounds it until
        // then.
        RoutingCharge charge = reserved == null ? endpoint.congestion().reserveCharged(stanza) : reserved;
        Endpoint paused = envelope.source() instanceof Endpoint local
                        && endpoint.congestion().isBacklogged()
                ? local
                : null;
        Object holder = paused == null ? envelope : new Object();
        if (paused != null) {
            paused.pauseReading(holder);
        }
        Runnable delivery = () -> {
            endpoint.congestion().unreserve(charge);
            if (paused != null) {
                paused.resumeReading(holder);
            }
            deliver(endpoint, recipient, envelope);
        };
        if (onLoop) {
            order.deliver(position, delivery);
            return true;
        }
        try {
            queuedSenders.execute(endpoint, envelope.session(), () -> order.deliver(position, delivery));
            return true;
        } catch (RejectedExecutionException stopped) {
            endpoint.congestion().unreserve(charge);
            return false;
        }
    }

    /** Returns the priority of the sender, or null for the server's own stanzas. */
    private @Nullable Priority senderOf(Envelope envelope) {
        return envelope.source() == null ? priorities.ofUnknownSender(envelope.stanza()) : envelope.priority();
    }

    private void deliver(Endpoint endpoint, RecipientSelectionMode recipient, Envelope envelope) {
        if (fence.discards(envelope) || presenceTracker.isPrematureOrObsolete(envelope, endpoint)) {
            skipped(endpoint, envelope);
            return;
        }
        requests.onDelivery(envelope.stanza(), endpoint);
        // This comes first, so that a duplicate is not refused, and the duplicate of a refused stanza is not delivered.
        Arrival arrival = envelope.sequenceNumber() == 0 ? Arrival.IN_ORDER : recordArrival(endpoint, envelope);
        Stanza stanza = undelivered.admit(endpoint, arrival, recipient == RecipientSelectionMode.EACH, envelope);
        if (stanza == null) {
            skipped(endpoint, envelope);
            return;
        }
        RebindOrderGuard guard = endpoint instanceof ClientSession session ? session.rebindGuard() : null;
        boolean isOvertaken = guard != null && guard.isOvertaken(stanza, envelope.hops());
        if (guard == null) {
            deliverInOrder(endpoint, stanza, recipient, envelope);
        } else if (stanza instanceof Message message && envelope.sequenceNumber() != 0 && envelope.hops() > 1) {
            // The previous session may have received this message, and a later one from the log may have overtaken it.
            deliverInOrder(
                    endpoint, UndeliveredStanzaPolicy.withDelayStamp(message, endpoint.since()), recipient, envelope);
        } else if (envelope.sequenceNumber() == 0 ? isOvertaken : isBehindLog(guard, envelope)) {
            overtaken(recipient, envelope);
        } else {
            deliverInOrder(endpoint, stanza, recipient, envelope);
        }
    }

    /** A session that is still being bound may not have its predecessors' numbers yet, so a forwarded stanza counts as late. */
    private static Arrival recordArrival(Endpoint endpoint, Envelope envelope) {
        Arrival arrival = endpoint.recordArrival(envelope.session(), envelope.sequenceNumber());
        boolean isForPredecessor = envelope.hops() > 1
                && endpoint instanceof ClientSession session
                && session.lifecycle().phase() == SessionLifecycle.Phase.BINDING;
        return isForPredecessor && arrival == Arrival.IN_ORDER ? Arrival.LATE : arrival;
    }

    private static boolean isBehindLog(RebindOrderGuard guard, Envelope envelope) {
        return envelope.stanza() instanceof Iq iq && iq.isRequest() && guard.mayBeBehindLog(iq, envelope.hops());
    }

    /** Drops or bounces a stanza that a later one of the same sender has overtaken. */
    private void overtaken(RecipientSelectionMode recipient, Envelope envelope) {
        if (envelope.stanza() instanceof Presence || recipient == RecipientSelectionMode.EACH) {
            meters.dropped(StanzaDropReason.OVERTAKEN);
        } else {
            bounces.bounce(envelope, StanzaBouncer.OVERTAKEN);
        }
    }

    private void deliverInOrder(Endpoint endpoint, Stanza stanza, RecipientSelectionMode recipient, Envelope envelope) {
        if (endpoint instanceof ClientSession session
                && presenceTracker.sessions().calls().consumes(stanza, envelope, session)) {
            return;
        }
        Presence presence = stanza instanceof Presence given ? given : null;
        if (presence != null
                && presence.type() == Presence.Type.AVAILABLE
                && presenceTracker.refuses(presence, envelope, endpoint)) {
            skipped(endpoint, envelope);
            bounces.bounce(envelope, PresenceTracker.TOO_MANY_SENDERS);
            return;
        }
        boolean wasAvailable = presence != null
                && presence.type() == Presence.Type.UNAVAILABLE
                && presenceTracker.isTracked(presence, envelope, endpoint);
        if (presence != null
                && presence.type() == Presence.Type.UNAVAILABLE
                && !presenceTracker.onUnavailable(presence, envelope, endpoint)) {
            meters.dropped(StanzaDropReason.GOODBYE_TWICE);
            skipped(endpoint, envelope);
            return;
        }
        Outbox.Delivery delivery = presence != null && presence.type() == Presence.Type.PROBE
                ? endpoint.handleProbe(presence, envelope.source())
                : endpoint.outbox()
                        .deliver(
                                stanza,
                                envelope.source(),
                                recipient == RecipientSelectionMode.EACH,
                                senderOf(envelope),
                                envelope);
        if (delivery == Outbox.Delivery.REFUSED && wasAvailable) {
            // The unavailable presence did not fit into the recipient's queue. Deliver it without its payload, so that
            // the recipient does not keep showing the sender as available.
            delivery = endpoint.outbox()
                    .deliver(
                            Presence.of(Presence.Type.UNAVAILABLE, stanza.from(), stanza.to()),
                            envelope.source(),
                            true,
                            null,
                            envelope);
        }
        switch (delivery) {
            case ACCEPTED -> {
                meters.count(RouteOutcome.DELIVERED);
                calls.onDelivered(stanza, endpoint);
                if (presence != null) {
                    presenceTracker.onDelivered(presence, envelope, endpoint);
                }
            }
            case REFUSED -> refuse(endpoint, envelope);
            case FULL -> overrun(endpoint, envelope);
            case CLOSED -> handleMiss(endpoint.id(), endpoint, recipient, envelope);
        }
    }

    /**
     * Bounces a stanza for which the recipient's queue has no room, unless it must not be answered with an error. The
     * recipient's stream stays open.
     */
    private void refuse(Endpoint endpoint, Envelope envelope) {
        DeliveryReceipt receipt = envelope.receipt();
        if (receipt != null) {
            receipt.reportRefusal();
        }
        skipped(endpoint, envelope);
        // An earlier connection of the component may have received the stanza, and a failure may lose the report.
        bounces.bounce(
                envelope,
                envelope.isTracked() ? StanzaBouncer.QUEUE_FULL.withUnknownOutcome() : StanzaBouncer.QUEUE_FULL);
    }

    /**
     * Drops the stanza and closes the recipient's stream. Called when the recipient's queue is full, and the stanza is
     * of a kind that cannot be bounced instead; see {@link OutboundQueueLimiter#isRefusable}.
     */
    private void overrun(Endpoint endpoint, Envelope envelope) {
        skipped(endpoint, envelope);
        meters.dropped(StanzaDropReason.TO_SLOW);
        endpoint.closeForOverrun();
    }

    private static void skipped(Endpoint endpoint, Envelope envelope) {
        if (envelope.isTracked()) {
            endpoint.onLoop(() -> endpoint.outbox().skip(envelope));
        }
    }

    /**
     * Handles a stanza whose target session or connection is missing or closed. The stanza follows a session that has
     * moved; otherwise it is rerouted, bounced or dropped.
     *
     * @param tried the local endpoint with that ID, if there was one
     */
    private void handleMiss(
            String endpoint, @Nullable Endpoint tried, RecipientSelectionMode recipient, Envelope envelope) {
        if (envelope.isTracked()) {
            return;
        }
        Binding moved = envelope.hops() > Envelope.MAX_HOPS ? null : movedSession(endpoint, tried, envelope.stanza());
        // The next node counts the hop of a frame, so forwarding one must not count twice.
        boolean isFrame = moved != null && !isLocal(moved.node()) && envelope.source() instanceof OtherNodeStanzaSource;
        if (moved == null || !deliverTo(moved, recipient, isFrame ? envelope : envelope.nextHop())) {
            endpointEnded(endpoint, recipient, envelope);
        }
    }

    /**
     * Looks up a session to which a stanza could not be delivered locally. Returns its directory entry if another
     * attempt can succeed, because the session has moved to another node, is failing over, or has just arrived here.
     * Otherwise returns null.
     */
    @SuppressWarnings("ReferenceEquality")
    private @Nullable Binding movedSession(String endpoint, @Nullable Endpoint tried, Stanza stanza) {
        Jid to = stanza.to();
        if (to != null && !endpoint.isEmpty()) {
            for (Binding binding : directory.bindings(to.bare().toString())) {
                if (binding.session().equals(endpoint)) {
                    boolean isTried = tried != null && endpoints.get(endpoint) == tried;
                    return binding.waiting() || !isLocal(binding.node()) || !isTried ? binding : null;
                }
            }
        }
        return null;
    }

    /** Drops, bounces or reroutes a stanza whose endpoint has ended. */
    public void endpointEnded(String endpoint, RecipientSelectionMode recipient, Envelope envelope) {
        if (recipient == RecipientSelectionMode.EACH) {
            meters.dropped(StanzaDropReason.COPY);
        } else if (envelope.hops() > Envelope.MAX_HOPS) {
            bounces.bounce(envelope, StanzaBouncer.RECIPIENT_MOVED);
        } else {
            reroute.reroute(envelope.nextHop(), endpoint);
        }
    }
}
