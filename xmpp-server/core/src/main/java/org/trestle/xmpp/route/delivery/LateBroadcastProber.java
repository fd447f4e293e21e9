package org.trestle.xmpp.route.delivery;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.OtherNodeStanzaSource;
import org.trestle.xmpp.session.PresenceRules;

/**
 * Asks for the current presence after a broadcast that a later one may have overtaken, because its sender's session or stream has continued on
 * another node. It serves the subscriptions that the presence cache does not: those of components, and those to users of other servers. The rosters
 * bound its size. Thread-safe.
 */
final class LateBroadcastProber {
    /** The answer must not overtake the late broadcast, and this node may not have applied the sender's move yet. */
    private static final int DELAY_TICKS = 2;

    private record Subscription(Jid publisher, Jid subscriber) {}

    /** @param origin the node that has routed a local session's broadcast; null for that of a remote user */
    private record Doubt(@Nullable NodeId origin, long dueTick) {}

    private final PresenceSenders senders;
    private final PresenceRules subscriptions;
    private final Consumer<Envelope> router;
    private final Map<Subscription, Doubt> doubts = new ConcurrentHashMap<>();
    private final AtomicLong ticks = new AtomicLong();

    LateBroadcastProber(PresenceSenders senders, PresenceRules subscriptions, Consumer<Envelope> router) {
        this.senders = senders;
        this.subscriptions = subscriptions;
        this.router = router;
    }

    /** Asks for the presence of the session that has an address now, because an older one may have replaced it. */
    void onPredecessorEnded(Jid address, Jid recipient) {
        if (senders.binding(address) != null
                && address.bare() instanceof BareJid account
                && (account.equals(recipient.bare()) || subscriptions.isSubscriber(account, recipient))) {
            router.accept(new Envelope(Presence.of(Presence.Type.PROBE, recipient, address), null, 0));
        }
    }

    /** The component's queue has numbered the presence unless the sender had directed it. */
    void onSentToComponent(Presence presence, Envelope envelope) {
        if (!(presence.isAvailability()
                && presence.from() instanceof FullJid from
                && envelope.sequence().isInQueue())) {
            return;
        }
        Jid to = envelope.recipient();
        NodeId origin = envelope.source() instanceof OtherNodeStanzaSource other
                ? other.node()
                : senders.node().cluster().self();
        if (!isElsewhere(from, origin)) {
            doubts.remove(new Subscription(from, to));
        } else if (to.resource() == null && subscriptions.isSubscriber(from.bareJid(), to)) {
            doubts.put(new Subscription(from, to), new Doubt(origin, ticks.get() + DELAY_TICKS));
        }
    }

    void onResentFromRemote(FullJid from, Envelope late) {
        if (senders.isRemote().test(from.domain())
                && late.recipient() instanceof BareJid to
                && !(late.source() instanceof Endpoint stream && !stream.isClosed())
                && subscriptions.isSubscribedTo(to, from.bareJid())) {
            doubts.put(new Subscription(from.bareJid(), to), new Doubt(null, ticks.get() + DELAY_TICKS));
        }
    }

    private boolean isElsewhere(FullJid session, NodeId node) {
        Binding binding = senders.binding(session);
        return binding != null && !binding.node().equals(node);
    }

    /** Called about once a second while this node serves. */
    void tick() {
        long now = ticks.incrementAndGet();
        doubts.forEach((each, doubt) -> {
            if (doubt.dueTick <= now
                    && doubts.remove(each, doubt)
                    && (doubt.origin == null || isElsewhere((FullJid) each.publisher, doubt.origin))) {
                router.accept(new Envelope(Presence.of(Presence.Type.PROBE, each.subscriber, each.publisher), null, 0));
            }
        });
    }
}
