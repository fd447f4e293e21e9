package org.trestle.xmpp.route.delivery;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.policy.JidPriorityClassifier;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.Frame.PresenceSeen.Kind;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.delivery.DeliveredPresenceIndex.Watcher;

/**
 * The presence for components that the directory does not list: that of other components, and that of a session beyond the limits of its entry. The
 * sender's node copies it to all nodes, so that a recipient learns of its end on any later connection. Thread-safe.
 */
final class UnlistedPresence {
    private final PresenceSenders senders;
    private final Cluster cluster;
    private final JidPriorityClassifier priorities;
    private final RoutingFrameSender link;
    private final DeliveredPresenceIndex available;
    private final ComponentDepartures departures;

    /** The nodes that have been sent all presence of this node's senders. */
    private final Set<NodeId> synchronizedNodes = ConcurrentHashMap.newKeySet();

    UnlistedPresence(
            PresenceSenders senders,
            RoutingFrameSender link,
            DeliveredPresenceIndex available,
            ComponentDepartures departures) {
        this.senders = senders;
        this.cluster = senders.node().cluster();
        this.priorities = senders.node().priorities();
        this.link = link;
        this.available = available;
        this.departures = departures;
    }

    /** Records the presence of a sender on this node. Returns false if there is no room for it. */
    boolean onSent(Jid from, Jid to, boolean isAvailable) {
        if (isAvailable == contains(from, to)) {
            return true;
        }
        Frame.PresenceSeen change = frame(isAvailable, from, to);
        boolean isRecorded = apply(change);
        if (isRecorded) {
            otherNodes().forEach(node -> link.seen(node, change));
        }
        return isRecorded;
    }

    private Frame.PresenceSeen frame(boolean isAvailable, Jid from, Jid to) {
        return new Frame.PresenceSeen(
                Kind.UNLISTED, isAvailable, new PresenceSenderIdentity(from, sessionOf(from)), to);
    }

    /** Returns false if there is no room for the presence. */
    boolean apply(Frame.PresenceSeen change) {
        Jid from = change.from().jid();
        String session = change.from().session();
        boolean hasEnded = !session.equals(sessionOf(from));
        if (change.available() && !hasEnded) {
            departures.remove(from, change.to());
            return available.add(
                    key(from), watcher(change.to()), priorities.of(from), () -> priorities.principal(from));
        }
        if (!hasEnded) {
            remove(from, change.to());
        }
        departures.add(
                new PresenceSenderIdentity(from, session),
                change.to(),
                cluster.directory().appliedIndex(),
                hasEnded);
        return true;
    }

    private String sessionOf(Jid address) {
        Binding binding = senders.binding(address);
        return binding == null ? "" : binding.session();
    }

    boolean contains(Jid from, Jid to) {
        return available.contains(key(from), watcher(to));
    }

    void remove(Jid from, Jid to) {
        available.remove(key(from), watcher(to));
    }

    /** Removes the presence of a session that has ended, and returns its recipients. */
    List<Jid> removeAllOf(Jid session) {
        List<Jid> recipients =
                available.watchersOf(key(session)).stream().map(Watcher::to).toList();
        recipients.forEach(to -> remove(session, to));
        return recipients;
    }

    private static PresenceSenderIdentity key(Jid from) {
        return new PresenceSenderIdentity(from, "");
    }

    private static Watcher watcher(Jid to) {
        return new Watcher(to.domain(), to);
    }

    /** Removes the presence of a component that has ended, and reports each sender and recipient. */
    void removeAllOfComponent(String domain, BiConsumer<PresenceSenderIdentity, Jid> onRemoved) {
        forEach(from -> from.domain().equals(domain), (from, to) -> {
            available.remove(from, watcher(to));
            onRemoved.accept(from, to);
        });
    }

    void nodeLost(NodeId node) {
        synchronizedNodes.remove(node);
    }

    /** Brings the nodes that have started or returned up to date. Called about once a second while this node serves. */
    void tick() {
        List<NodeId> up = otherNodes();
        synchronizedNodes.retainAll(up);
        for (NodeId node : up) {
            if (synchronizedNodes.add(node)) {
                forEach(this::isActiveHere, (from, to) -> link.seen(node, frame(true, from.jid(), to)));
            }
        }
    }

    private boolean isActiveHere(Jid sender) {
        Binding session = senders.binding(sender);
        if (session != null) {
            return session.node().equals(cluster.self());
        }
        ComponentConnectionEntry active = cluster.directory().active(sender.domain());
        return active != null && active.node().equals(cluster.self());
    }

    private void forEach(Predicate<Jid> matches, BiConsumer<PresenceSenderIdentity, Jid> action) {
        for (PresenceSenderIdentity from : available.senders()) {
            if (matches.test(from.jid())) {
                available.watchersOf(from).forEach(each -> action.accept(from, each.to()));
            }
        }
    }

    private List<NodeId> otherNodes() {
        return cluster.members().otherServersUp();
    }
}
