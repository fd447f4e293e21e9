package org.trestle.xmpp.route;

import io.netty.util.concurrent.FastThreadLocal;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeBus;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.LocalDomains;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stanza.Message;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.Stanza;

/**
 * Handles the stanzas that the bus returns because their destination node, or this node, was lost while they were in
 * flight. Most had not arrived, but the last ones may have.
 *
 * <p>A message for an account is rerouted or stored, because a duplicate with the same ID is better than a loss. An IQ
 * request or an untracked stanza for a component is bounced instead: its sender can retry, and executing a request
 * twice is worse than reporting an unknown outcome.
 */
final class Returns {
    private final Directory directory;
    private final LocalDomains domains;
    private final Delivery delivery;
    private final Undelivered undelivered;
    private final Bounces bounces;
    private final RouteMeters meters;
    private final Delivery.Missed router;
    private final LongPredicate isOwn;
    private final FastThreadLocal<@Nullable Message> last = new FastThreadLocal<>();

    /** @param isOwn whether {@link ComponentWays} of this process is responsible for the stanzas with this queue ID */
    Returns(
            Directory directory,
            LocalDomains domains,
            Delivery delivery,
            Undelivered undelivered,
            Bounces bounces,
            RouteMeters meters,
            Delivery.Missed router,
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

    /** Called on the event loop that sent the frames, in their original order. */
    void returned(NodeBus.Returned back) {
        if (!FrameCodec.isStanza(back.frame())) {
            return; // Control frames and replication records are obsolete by now.
        }
        Frame frame = FrameCodec.decode(back.frame());
        if (frame instanceof Frame.Tracked tracked) {
            if (!isOwn.test(tracked.way())) {
                ofComponent(tracked.carried().stanza());
            }
        } else if (frame instanceof Frame.Carried carried) {
            returned(carried, back);
        }
    }

    private void returned(Frame.Carried carried, NodeBus.Returned back) {
        Stanza stanza = carried.stanza();
        Jid to = stanza.to();
        if (to == null) {
            throw new IllegalArgumentException("a stanza on the bus must have a recipient");
        }
        Binding survivor = domains.test(to.domain()) ? survivor(to, carried, back) : null;
        if (survivor != null) {
            goesOn(survivor, carried, back);
        } else if (back.had()) {
            return; // The stanza had arrived, and its recipient did not survive the node.
        } else if (!domains.test(to.domain())) {
            ofComponent(stanza);
        } else if (stanza instanceof Message message) {
            message(message, to, carried, back);
        } else if (stanza instanceof Presence) {
            meters.dropped(Drop.PRESENCE_TO_NOBODY); // A new session probes for presence itself.
        } else {
            answered(stanza);
        }
    }

    /** Returns the session to which the stanza was sent if it has survived its node, or else null. */
    private @Nullable Binding survivor(Jid to, Frame.Carried carried, NodeBus.Returned back) {
        String endpoint = carried.endpoint();
        // Its node may have lost the quorum together with this one, and the log entry that records this may still be
        // pending.
        boolean isInDoubt = back.had() && carried.number() != 0;
        Binding now = present(to, endpoint);
        return now != null
                        && (now.waiting() || !now.node().equals(back.node()) || isInDoubt)
                        && (endpoint != null || now.index() <= back.position())
                ? now
                : null;
    }

    /** Resends a stanza to a surviving session, which filters duplicates by sequence number. */
    private void goesOn(Binding session, Frame.Carried carried, NodeBus.Returned back) {
        Stanza stanza = carried.stanza();
        boolean isRepeatable = stanza instanceof Presence || (stanza instanceof Iq iq && !iq.isRequest());
        if (back.had() && carried.number() == 0 && !isRepeatable) {
            return; // A duplicate could not be detected, and the stanza has most probably arrived.
        }
        Transit again = new Transit(stanza, null, 1, carried.session(), carried.number());
        if (!delivery.to(session, carried.recipient(), again)) {
            delivery.lost(session.session(), carried.recipient(), again);
        }
    }

    private void message(Message message, Jid to, Frame.Carried carried, NodeBus.Returned back) {
        boolean copy = carried.recipient() == Recipient.EACH;
        Transit again =
                new Transit(undelivered.delayed(message, back.at()), null, 1, carried.session(), carried.number());
        Binding present = present(to, carried.endpoint());
        if (present != null && carried.recipient() != Recipient.ADDRESS) {
            if (!delivery.to(present, carried.recipient(), again)) {
                router.missed(again, present.session());
            }
        } else if (present == null && (isTwin(message, copy) || isElsewhere(message, copy, back.position()))) {
            meters.dropped(Drop.ELSEWHERE);
        } else {
            router.missed(again, "");
        }
    }

    /**
     * Returns the session to which the message was sent or, if it was routed by address only, the session that has that
     * address now.
     */
    private @Nullable Binding present(Jid to, @Nullable String endpoint) {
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

    private boolean isElsewhere(Message message, boolean copy, long position) {
        return undelivered.isElsewhere(message, copy, position, "");
    }

    /**
     * Detects consecutive copies of one message for several sessions of the lost node, so that only the first is
     * rerouted.
     */
    private boolean isTwin(Message message, boolean copy) {
        Message before = last.getIfExists();
        last.set(copy ? message : null);
        return copy && message.equals(before);
    }

    /** Handles a stanza that a component may or may not have received. */
    void ofComponent(Stanza stanza) {
        if (stanza instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE) {
            router.missed(new Transit(stanza, null, 1), ""); // Duplicate unavailable presence is harmless.
        } else {
            answered(stanza);
        }
    }

    /**
     * Bounces a stanza whose outcome is unknown. A response is resent instead, because its recipient ignores a
     * duplicate.
     */
    private void answered(Stanza stanza) {
        if (stanza.isError() || (stanza instanceof Iq iq && !iq.isRequest())) {
            router.missed(new Transit(stanza, null, 1), "");
        } else {
            bounces.bounce(stanza, Bounces.NODE_LOST);
        }
    }
}
