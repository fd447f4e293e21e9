package org.trestle.xmpp.route.delivery;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.delivery.DeliveredPresenceIndex.Watcher;

/**
 * The presence that components have sent to each other, which the directory does not list. The sender's node copies it to all nodes, so that
 * a recipient learns of its end on any later connection. Thread-safe.
 */
final class InterComponentPresence {
    /** Takes the place of the session ID in the frames of this class. */
    private static final String MARKER = "component";

    private final Cluster cluster;
    private final RoutingFrameSender link;
    private final DeliveredPresenceIndex available;
    private final ComponentDepartures departures;

    /** The nodes that have been sent all presence of this node's components. */
    private final Set<NodeId> synchronizedNodes = ConcurrentHashMap.newKeySet();

    InterComponentPresence(
            Cluster cluster,
            RoutingFrameSender link,
            DeliveredPresenceIndex available,
            ComponentDepartures departures) {
        this.cluster = cluster;
        this.link = link;
        this.available = available;
        this.departures = departures;
    }

    static boolean handles(Frame.PresenceSeen frame) {
        return frame.from().session().equals(MARKER);
    }

    /** Records the presence of a component on this node. Returns false if there is no room for it. */
    boolean onSent(Jid from, Jid to, boolean isAvailable) {
        if (cluster.level() < Cluster.LEVEL_READ_CONDITIONS || isAvailable == contains(from, to)) {
            return true;
        }
        Frame.PresenceSeen change = new Frame.PresenceSeen(isAvailable, new PresenceSenderIdentity(from, MARKER), to);
        boolean isRecorded = apply(change);
        if (isRecorded) {
            otherNodes().forEach(node -> link.seen(node, change));
        }
        return isRecorded;
    }

    /** Returns false if there is no room for the presence. */
    boolean apply(Frame.PresenceSeen change) {
        if (change.available()) {
            departures.remove(change.from().jid(), change.to());
            return available.add(change.from(), watcher(change.to()), Priority.ACCOUNT, () -> Principal.SERVER);
        }
        available.remove(change.from(), watcher(change.to()));
        departures.add(change.from(), change.to(), cluster.directory().appliedIndex(), false);
        return true;
    }

    boolean contains(Jid from, Jid to) {
        return available.contains(new PresenceSenderIdentity(from, MARKER), watcher(to));
    }

    void remove(Jid from, Jid to) {
        available.remove(new PresenceSenderIdentity(from, MARKER), watcher(to));
    }

    private static Watcher watcher(Jid to) {
        return new Watcher(to.domain(), to);
    }

    /** Removes the presence of a component that has ended, and reports each sender and recipient. */
    void removeAllOf(String domain, BiConsumer<PresenceSenderIdentity, Jid> onRemoved) {
        forEach(domain::equals, (from, to) -> {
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
                forEach(this::isActiveHere, (from, to) -> link.seen(node, new Frame.PresenceSeen(true, from, to)));
            }
        }
    }

    private boolean isActiveHere(String domain) {
        ComponentConnectionEntry active = cluster.directory().active(domain);
        return active != null && active.node().equals(cluster.self());
    }

    private void forEach(Predicate<String> senderDomains, BiConsumer<PresenceSenderIdentity, Jid> action) {
        for (PresenceSenderIdentity from : available.senders()) {
            if (senderDomains.test(from.jid().domain())) {
                available.watchersOf(from).forEach(each -> action.accept(from, each.to()));
            }
        }
    }

    private List<NodeId> otherNodes() {
        return cluster.status().servers().stream()
                .filter(peer -> peer.up() && !peer.id().equals(cluster.self()))
                .map(ClusterStatus.Peer::id)
                .toList();
    }
}
