package org.trestle.xmpp.route.delivery;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.OtherNodeStanzaSource;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.PresenceRules;

/**
 * Calls {@link StanzaRouter#refreshPresence} when routed presence may have been overtaken or lost. Only subscribers wait here, so the
 * rosters bound its size. Thread-safe.
 */
public final class PresenceRefreshScheduler {
    private enum Reason {
        /** The answer must not overtake the late broadcast, and this node may not have applied the sender's move yet. */
        LATE_BROADCAST(2),
        /** The presence should not overtake an approval that waits for a failover. */
        NEW_SUBSCRIBER(6);

        final int delayTicks;

        Reason(int delayTicks) {
            this.delayTicks = delayTicks;
        }
    }

    private record Refresh(Reason reason, Jid publisher, Jid recipient) {}

    private record Due(long tick, BooleanSupplier isStillNeeded) {}

    private final PresenceSenders senders;
    private final PresenceRules subscriptions;
    private final StanzaRouter router;
    private final Map<Refresh, Due> pending = new ConcurrentHashMap<>();
    private final AtomicLong ticks = new AtomicLong();

    PresenceRefreshScheduler(PresenceSenders senders, PresenceRules subscriptions, StanzaRouter router) {
        this.senders = senders;
        this.subscriptions = subscriptions;
        this.router = router;
    }

    /** The presence of an ended session may have replaced that of the session that has its address now. */
    void onPredecessorEnded(Jid address, Jid recipient) {
        if (senders.binding(address) != null
                && address.bare() instanceof BareJid account
                && (account.equals(recipient.bare()) || subscriptions.isSubscriber(account, recipient))) {
            router.refreshPresence(address, recipient);
        }
    }

    /** A broadcast that this node has buffered or resent may replace a newer one from its sender's next node. */
    void onResent(FullJid from, Envelope late) {
        Binding sender = senders.binding(from);
        if (sender != null && !sender.waiting() && !sender.node().equals(self())) {
            router.refreshPresence(from, late.recipient());
        }
        boolean isStreamOpenHere = late.source() instanceof Endpoint stream && !stream.isClosed();
        if (senders.isRemote().test(from.domain())
                && !isStreamOpenHere
                && late.recipient() instanceof BareJid to
                && subscriptions.isSubscribedTo(to, from.bareJid())) {
            schedule(new Refresh(Reason.LATE_BROADCAST, from.bareJid(), to), () -> true);
        }
    }

    /** A broadcast from a node that its session has left may be outdated. Unlike directed presence, it has its number from the component's queue. */
    void onSentToComponent(Presence presence, Envelope envelope) {
        if (presence.isAvailability()
                && presence.from() instanceof FullJid from
                && envelope.sequence().isInQueue()) {
            Jid to = envelope.recipient();
            NodeId origin = envelope.source() instanceof OtherNodeStanzaSource other ? other.node() : self();
            Refresh refresh = new Refresh(Reason.LATE_BROADCAST, from, to);
            if (!hasLeft(from, origin)) {
                pending.remove(refresh);
            } else if (to.resource() == null && subscriptions.isSubscriber(from.bareJid(), to)) {
                schedule(refresh, () -> hasLeft(from, origin));
            }
        }
    }

    /** The node that routes an approval refreshes the new subscriber afterwards, but it may fail first. */
    public void onNewSubscriber(ClientSession session, Jid subscriber) {
        String id = session.id();
        schedule(
                new Refresh(Reason.NEW_SUBSCRIBER, session.address(), subscriber),
                () -> senders.node().endpoints().get(id) instanceof ClientSession here && !here.isSuperseded());
    }

    public void onProbeAnswered(ClientSession session, Jid prober) {
        pending.remove(new Refresh(Reason.NEW_SUBSCRIBER, session.address(), prober));
    }

    private NodeId self() {
        return senders.node().cluster().self();
    }

    private boolean hasLeft(FullJid session, NodeId node) {
        Binding binding = senders.binding(session);
        return binding != null && !binding.node().equals(node);
    }

    private void schedule(Refresh refresh, BooleanSupplier isStillNeeded) {
        pending.put(refresh, new Due(ticks.get() + refresh.reason.delayTicks, isStillNeeded));
    }

    /** Called about once a second while this node serves. */
    void tick() {
        long now = ticks.incrementAndGet();
        pending.forEach((refresh, due) -> {
            if (due.tick <= now && pending.remove(refresh, due) && due.isStillNeeded.getAsBoolean()) {
                router.refreshPresence(refresh.publisher, refresh.recipient);
            }
        });
    }
}
