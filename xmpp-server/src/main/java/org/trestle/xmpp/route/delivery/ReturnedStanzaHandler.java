package org.trestle.xmpp.route.delivery;

import io.netty.util.concurrent.FastThreadLocal;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeBus;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.FrameCodec;
import org.trestle.xmpp.route.bus.RecipientMode;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.StanzaDropReason;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Handles the stanzas that the node bus returns to this node because their destination node, or this node, was lost
 * while they were in flight. The most recent of them may have arrived nevertheless.
 *
 * <p>A message for an account is rerouted or stored, because a duplicate with the same ID is better than a loss. An IQ
 * request is bounced instead: its sender can retry, and executing a request twice is worse than reporting an unknown
 * outcome. So is a stanza for a component, unless {@code ComponentResendQueue} resends it.
 */
public final class ReturnedStanzaHandler {
    private final Directory directory;
    private final LocalDomains domains;
    private final StanzaDispatcher delivery;
    private final UndeliveredStanzaPolicy undelivered;
    private final StanzaBouncer bounces;
    private final RouteMeters meters;
    private final StanzaDispatcher.Rerouter router;
    private final LongPredicate isOwn;
    private final FastThreadLocal<@Nullable Message> previousCopy = new FastThreadLocal<>();

    /** @param isOwn whether the component resend queue of this process is responsible for the stanzas with this queue ID */
    public ReturnedStanzaHandler(
            Directory directory,
            LocalDomains domains,
            StanzaDispatcher delivery,
            UndeliveredStanzaPolicy undelivered,
            StanzaBouncer bounces,
            RouteMeters meters,
            StanzaDispatcher.Rerouter router,
            LongPredicate isOwn) {
        this.directory = directory;
        this.domains = domains;
        this.delivery = delivery;
        this.undelivered = undelivered;
        this.bounces = bounces;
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
            return; // Control frames and replication records are obsolete by now.
        }
        Frame frame = FrameCodec.decode(returnedFrame.frame());
        if (frame instanceof Frame.Tracked tracked) {
            if (!isOwn.test(tracked.queueId())) {
                handleUnknownComponentOutcome(tracked.routed().stanza());
            }
        } else if (frame instanceof Frame.RoutedStanza routed) {
            returned(routed, returnedFrame);
        }
    }

    private void returned(Frame.RoutedStanza routed, NodeBus.ReturnedFrame returnedFrame) {
        Stanza stanza = routed.stanza();
        Jid to = stanza.to();
        if (to == null) {
            throw new IllegalArgumentException("a stanza on the bus must have a recipient");
        }
        Binding survivor = domains.test(to.domain()) ? survivor(to, routed, returnedFrame) : null;
        if (survivor != null) {
            resendToSurvivor(survivor, routed, returnedFrame);
        } else if (returnedFrame.acknowledged()) {
            return; // The stanza had been delivered, and its recipient's session ended with the lost node.
        } else if (!domains.test(to.domain())) {
            handleUnknownComponentOutcome(stanza);
        } else if (stanza instanceof Message message) {
            message(message, to, routed, returnedFrame);
        } else if (stanza instanceof Presence) {
            meters.dropped(StanzaDropReason.PRESENCE_TO_NOBODY); // A new session probes for presence itself.
        } else {
            bounceOrResend(stanza);
        }
    }

    /**
     * Returns the directory entry of the stanza's recipient if that session has outlived the loss of its node, because
     * it is failing over or has moved. Otherwise returns null.
     */
    private @Nullable Binding survivor(Jid to, Frame.RoutedStanza routed, NodeBus.ReturnedFrame returnedFrame) {
        String endpoint = routed.endpoint();
        // Resend even an acknowledged stanza if it has a sequence number, by which the session can drop a duplicate.
        // The recipient's node may have lost its quorum at the same time as this node, and the directory may not show
        // that yet.
        boolean isInDoubt = returnedFrame.acknowledged() && routed.number() != 0;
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
        Envelope rerouted = new Envelope(stanza, null, 1, routed.session(), routed.number());
        if (!delivery.deliverTo(session, routed.recipient(), rerouted)) {
            delivery.endpointEnded(session.session(), routed.recipient(), rerouted);
        }
    }

    private void message(Message message, Jid to, Frame.RoutedStanza routed, NodeBus.ReturnedFrame returnedFrame) {
        boolean copy = routed.recipient() == RecipientMode.EACH;
        Envelope rerouted = new Envelope(
                undelivered.withDelayStamp(message, returnedFrame.at()), null, 1, routed.session(), routed.number());
        Binding currentSession = currentSession(to, routed.endpoint());
        if (currentSession != null && routed.recipient() != RecipientMode.ADDRESS) {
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
    public void handleUnknownComponentOutcome(Stanza stanza) {
        if (stanza instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE) {
            router.reroute(new Envelope(stanza, null, 1), ""); // Duplicate unavailable presence is harmless.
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
