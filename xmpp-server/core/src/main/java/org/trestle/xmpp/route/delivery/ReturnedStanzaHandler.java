package org.trestle.xmpp.route.delivery;

import io.netty.util.concurrent.FastThreadLocal;
import java.util.Objects;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.NodeBus;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.FrameCodec;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.StanzaDropReason;

/**
 * Handles the stanzas that the node bus returns to this node because their destination node, or this node, was lost
 * while they were in flight. The most recent of these stanzas may have arrived nevertheless.
 *
 * <p>A message for an account is rerouted or stored, because a duplicate with the same ID is better than a loss. An IQ
 * request is bounced, because its sender can retry, and executing a request twice is worse than reporting an unknown
 * outcome. A stanza for a component is bounced too, unless {@code ComponentQueue} resends it.
 */
public final class ReturnedStanzaHandler {
    private final ClusterSessionDirectory directory;
    private final LocalDomains domains;
    private final StanzaDispatcher delivery;
    private final UndeliveredStanzaPolicy undelivered;
    private final StanzaBouncer bounces;
    private final RefusedStanzas refused;
    private final DeletedAccountTracker deletedAccounts;
    private final RouteMeters meters;
    private final StanzaDispatcher.Rerouter router;
    private final LongPredicate isOwn;
    private final FastThreadLocal<@Nullable Message> previousCopy = new FastThreadLocal<>();

    /**
     * Creates the handler.
     *
     * @param isOwn tests whether a queue ID belongs to this process's {@code ComponentQueue}, which then resends
     *     the stanza itself
     */
    public ReturnedStanzaHandler(
            ClusterSessionDirectory directory,
            LocalDomains domains,
            StanzaDispatcher delivery,
            UndeliveredStanzaPolicy undelivered,
            StanzaBouncer bounces,
            RefusedStanzas refused,
            DeletedAccountTracker deletedAccounts,
            RouteMeters meters,
            StanzaDispatcher.Rerouter router,
            LongPredicate isOwn) {
        this.directory = directory;
        this.domains = domains;
        this.delivery = delivery;
        this.undelivered = undelivered;
        this.bounces = bounces;
        this.refused = refused;
        this.deletedAccounts = deletedAccounts;
        this.meters = meters;
        this.router = router;
        this.isOwn = isOwn;
    }

    /**
     * Handles a frame that the node bus has returned after the loss of a node. Called on the event loop that sent the
     * frames, in their original order.
     */
    public void returned(NodeBus.ReturnedFrame returnedFrame) {
        if (!FrameCodec.isStanza(returnedFrame.frame())) {
            return; // Only stanzas are rerouted. Returned control frames and replication records are obsolete.
        }
        Frame frame = FrameCodec.decode(returnedFrame.frame());
        if (frame instanceof Frame.Tracked tracked) {
            if (!isOwn.test(tracked.queueId()) && !isResentBySender(tracked.routed())) {
                handleUnknownComponentOutcome(tracked.routed().stanza());
            }
        } else if (frame instanceof Frame.RoutedStanza routed) {
            returned(routed, returnedFrame);
        }
    }

    /** A session that has survived this node's previous process has resent what a component had not confirmed. */
    private boolean isResentBySender(Frame.RoutedStanza routed) {
        Binding sender = routed.number() != 0 && routed.stanza().from() instanceof FullJid from
                ? directory.binding(from.bareJid().toString(), from.resource())
                : null;
        return sender != null && sender.session().equals(routed.session());
    }

    private void returned(Frame.RoutedStanza routed, NodeBus.ReturnedFrame returnedFrame) {
        Stanza stanza = routed.stanza();
        Jid to = stanza.to();
        if (to == null) {
            throw new IllegalArgumentException("a stanza on the bus must have a recipient");
        }
        if (routed.number() != 0 && refused.contains(routed.session(), routed.number())) {
            meters.dropped(StanzaDropReason.TWICE);
            return;
        }
        boolean isForDeletedAccount = deletedAccounts.wasSentToDeletedAccount(to, returnedFrame.position());
        Binding survivor =
                domains.test(to.domain()) && !isForDeletedAccount ? survivor(to, routed, returnedFrame) : null;
        if (survivor != null) {
            resendToSurvivor(survivor, routed, returnedFrame);
        } else if (returnedFrame.acknowledged()) {
            return; // Do not reroute: the lost node acknowledged the stanza, and the recipient's session has ended.
        } else if (isForDeletedAccount) {
            undelivered.refuseForDeletedAccount(
                    new Envelope(stanza, null, 1, routed.session(), routed.number()),
                    routed.recipient() == RecipientSelectionMode.EACH);
        } else if (!domains.test(to.domain())) {
            handleUnknownComponentOutcome(stanza);
        } else if (stanza instanceof Message message) {
            message(message, to, routed, returnedFrame);
        } else if (stanza instanceof Presence) {
            // Drop the presence. The recipient's next session probes for the current presence itself.
            meters.dropped(StanzaDropReason.PRESENCE_TO_NOBODY);
        } else {
            bounceOrResend(stanza);
        }
    }

    /**
     * Returns the directory entry of the recipient's session if that session has survived the loss of its node, that
     * is, if it is failing over or has moved to another node. Otherwise returns null.
     */
    private @Nullable Binding survivor(Jid to, Frame.RoutedStanza routed, NodeBus.ReturnedFrame returnedFrame) {
        String endpoint = routed.endpoint();
        // Resend a stanza with a sequence number even if the session has stayed where it was. This node may have been
        // fenced alone, or the recipient's node may have lost its quorum too although the directory does not show it
        // yet. The session uses the sequence number to drop a duplicate.
        boolean isInDoubt = routed.number() != 0;
        Binding now = currentSession(to, endpoint);
        return now != null
                        && (now.waiting() || !now.node().equals(returnedFrame.node()) || isInDoubt)
                        && (endpoint != null || now.index() <= returnedFrame.position())
                ? now
                : null;
    }

    /**
     * Resends a stanza to a session that has outlived the loss of its node. The session filters duplicates by sequence
     * number.
     */
    private void resendToSurvivor(Binding session, Frame.RoutedStanza routed, NodeBus.ReturnedFrame returnedFrame) {
        Stanza stanza = routed.stanza();
        boolean isRepeatable = stanza instanceof Presence || (stanza instanceof Iq iq && !iq.isRequest());
        if (returnedFrame.acknowledged() && routed.number() == 0 && !isRepeatable) {
            // Do not resend: the stanza has most probably arrived, and without a sequence number the recipient could
            // not detect a duplicate.
            return;
        }
        Envelope rerouted = new Envelope(stanza, null, 1, routed.session(), routed.number())
                .acceptedIf(routed.mayBeAcknowledged() || returnedFrame.acknowledged());
        if (!delivery.deliverTo(session, routed.recipient(), rerouted)) {
            delivery.endpointEnded(session.session(), routed.recipient(), rerouted);
        }
        delivery.refreshIfSenderHasMoved(rerouted);
    }

    private void message(Message message, Jid to, Frame.RoutedStanza routed, NodeBus.ReturnedFrame returnedFrame) {
        boolean copy = routed.recipient() == RecipientSelectionMode.EACH;
        Envelope rerouted = new Envelope(
                        UndeliveredStanzaPolicy.withDelayStamp(message, returnedFrame.at()),
                        null,
                        1,
                        routed.session(),
                        routed.number())
                .acceptedIf(routed.mayBeAcknowledged());
        Binding currentSession = currentSession(to, routed.endpoint());
        if (currentSession != null && routed.recipient() != RecipientSelectionMode.ADDRESS) {
            if (!delivery.deliverTo(currentSession, routed.recipient(), rerouted)) {
                router.reroute(rerouted, currentSession.session());
            }
        } else if (currentSession == null
                && (isRepeatedCopy(message, copy)
                        || isDeliveredToOtherResource(message, copy, returnedFrame.position()))) {
            meters.dropped(StanzaDropReason.ELSEWHERE);
        } else {
            router.reroute(rerouted, "");
        }
    }

    /**
     * Returns the session to which the message was sent or, if it was routed by address only, the session that has that
     * address now.
     */
    private @Nullable Binding currentSession(Jid to, @Nullable String endpoint) {
        if (endpoint == null) {
            return to instanceof FullJid full ? directory.binding(full.bareJid().toString(), full.resource()) : null;
        }
        for (Binding binding : directory.bindings(to.bare().toString())) {
            if (binding.session().equals(endpoint)) {
                return binding;
            }
        }
        return null;
    }

    private boolean isDeliveredToOtherResource(Message message, boolean copy, long position) {
        return undelivered.isDeliveredToOtherResource(message, copy, position, "");
    }

    /**
     * Returns whether the message equals the previously returned one. A message to several sessions of a lost node
     * comes back once per session, and must be rerouted only once.
     */
    private boolean isRepeatedCopy(Message message, boolean copy) {
        Message before = previousCopy.getIfExists();
        previousCopy.set(copy ? message : null);
        return copy && message.equals(before);
    }

    /** Handles a stanza that a component may or may not have received. */
    private void handleUnknownComponentOutcome(Stanza stanza) {
        if (stanza instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE) {
            // As a departure, it is dropped if its sender has become available again in the meantime.
            Jid from = Objects.requireNonNull(stanza.from());
            router.reroute(
                    ComponentDepartures.of(from, Envelope.recipient(stanza), 0)
                            .with(stanza)
                            .nextHop(),
                    "");
        } else {
            bounceOrResend(stanza);
        }
    }

    /**
     * Bounces a stanza that may or may not have been delivered. An IQ result or an error cannot be bounced and is
     * resent instead; its recipient ignores a duplicate.
     */
    private void bounceOrResend(Stanza stanza) {
        if (stanza.isError() || (stanza instanceof Iq iq && !iq.isRequest())) {
            router.reroute(new Envelope(stanza, null, 1), "");
        } else {
            bounces.bounce(stanza, StanzaBouncer.NODE_LOST);
        }
    }
}
