package org.trestle.xmpp.route.delivery;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.custody.BufferedRecipient;
import org.trestle.xmpp.custody.OwedStanzaRouter;
import org.trestle.xmpp.custody.WaitingStanzas;
import org.trestle.xmpp.endpoint.duplicate.Arrival;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.bus.StanzaDropReason;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.FailoverRouting;
import org.trestle.xmpp.session.PresenceSender;

/** Routes the stanzas of sessions that end, fail over or move between nodes. */
public final class FailoverRouter implements FailoverRouting, OwedStanzaRouter {
    private final FailoverBuffer failoverBuffer;
    private final SessionPresenceTracker presenceTracker;
    private final OpenRequestTracker requests;
    private final RoutingFrameSender link;
    private final UndeliveredStanzaPolicy undelivered;
    private final StanzaDispatcher.Rerouter rerouter;
    private final RouteMeters meters;
    private final ToIntFunction<String> lastCommitted;
    private final WaitingStanzas waiting;
    private final StanzaBouncer bounces;
    private final BiConsumer<String, Envelope> toComponent;

    /** @param toComponent queues a stanza for the component with a domain */
    public FailoverRouter(
            FailoverBuffer failoverBuffer,
            SessionPresenceTracker presenceTracker,
            OpenRequestTracker requests,
            RoutingFrameSender link,
            UndeliveredStanzaPolicy undelivered,
            StanzaDispatcher.Rerouter rerouter,
            RouteMeters meters,
            ToIntFunction<String> lastCommitted,
            WaitingStanzas waiting,
            StanzaBouncer bounces,
            BiConsumer<String, Envelope> toComponent) {
        this.waiting = waiting;
        this.bounces = bounces;
        this.toComponent = toComponent;
        this.failoverBuffer = failoverBuffer;
        this.presenceTracker = presenceTracker;
        this.link = link;
        this.requests = requests;
        this.undelivered = undelivered;
        this.rerouter = rerouter;
        this.meters = meters;
        this.lastCommitted = lastCommitted;
    }

    @Override
    public int lastCommitted(String session) {
        return lastCommitted.applyAsInt(session);
    }

    @Override
    public void releaseBuffered(Binding session) {
        failoverBuffer.releaseAll(session);
    }

    @Override
    public void setAdopter(Consumer<Binding> task) {
        failoverBuffer.setAdopter(task);
    }

    @Override
    public boolean hasWaitingStanzas(ClientSession sender) {
        return waiting.has(sender);
    }

    @Override
    public void route(Envelope owed, @Nullable BufferedRecipient session) {
        if (session == null) {
            requests.onQueuedAgain(owed);
            toComponent.accept(owed.recipient().domain(), owed);
        } else {
            failoverBuffer.redeliver(session, owed);
        }
    }

    @Override
    public void refuse(Envelope owed) {
        bounces.bounce(owed, StanzaBouncer.COMPONENT_LOST);
    }

    @Override
    public List<Binding> bufferedRecipients() {
        return failoverBuffer.recipients();
    }

    @Override
    public Set<PresenceSender> presenceSenders(ClientSession session) {
        return presenceTracker.presenceSenders(session);
    }

    @Override
    public @Nullable PresenceSender trackedSenderOf(Presence presence, String sequenceId) {
        return presenceTracker.trackedSenderOf(presence, sequenceId);
    }

    @Override
    public void restorePresenceSenders(ClientSession session, Set<PresenceSender> known) {
        presenceTracker.restorePresenceSenders(session, known);
    }

    @Override
    public void restoreOpenRequests(ClientSession session, List<Stanza> queued) {
        requests.restore(session, queued);
    }

    @Override
    public void routeWhenServing(String session, Stanza stanza, String sender, int number) {
        if (!link.keepUntilServing(
                new Frame.RoutedStanza(RecipientSelectionMode.ONLY, 0, session, sender, number, stanza))) {
            meters.dropped(StanzaDropReason.FRAME);
        }
    }

    @Override
    public @Nullable Stanza admit(
            ClientSession session, Arrival arrival, Stanza stanza, boolean copy, StanzaOrigin origin) {
        return undelivered.admit(session, arrival, copy, routedAgain(stanza, origin));
    }

    /**
     * The hop count of 1 marks a message as already routed, so that it gets no second stanza ID and no carbon copies. A stanza without an
     * envelope has been in a session's queue, and has therefore been accepted.
     */
    private static Envelope routedAgain(Stanza stanza, StanzaOrigin origin) {
        return new Envelope(stanza, null, 1, origin.sequenceId(), origin.sequenceNumber())
                .acceptedIf(!(origin instanceof Envelope buffered) || buffered.mayBeAcknowledged());
    }

    @Override
    public void rerouteUnacknowledged(
            Stanza stanza, boolean copy, Instant at, long position, String session, StanzaOrigin origin) {
        if (stanza instanceof Iq iq && !iq.isRequest() && origin.sequenceNumber() != 0) {
            // Another peer's answer goes to the session that holds the JID now, as it would if it were still in flight.
            rerouter.reroute(routedAgain(stanza, origin), session);
        } else if (!(stanza instanceof Message message)) {
            undelivered.bounceOrDrop(routedAgain(stanza, origin));
        } else if (undelivered.isDeliveredToOtherResource(message, copy, position, session)) {
            meters.dropped(StanzaDropReason.ELSEWHERE);
        } else {
            rerouter.reroute(routedAgain(UndeliveredStanzaPolicy.withDelayStamp(message, at), origin), session);
        }
    }

    @Override
    public void returnUnacknowledged(Stanza stanza, boolean copy) {
        undelivered.refuseForDeletedAccount(new Envelope(stanza, null, 0), copy);
    }
}
