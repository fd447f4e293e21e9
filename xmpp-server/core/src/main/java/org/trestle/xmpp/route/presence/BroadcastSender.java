package org.trestle.xmpp.route.presence;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.delivery.RouterDependencies;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAttribute;

/** Sends the broadcast presence of this node's sessions to the other nodes, and repeats it on request. Thread-safe. */
final class BroadcastSender {
    /** Whether other nodes may have the session's presence. It is then broadcast even after the last subscriber has left. */
    private static final SessionAttribute<Boolean> ANNOUNCED = SessionAttribute.flag("presence-announced");

    private final Cluster cluster;
    private final Endpoints endpoints;
    private final RoutingFrameSender link;
    private final BiConsumer<NodeId, Frame.Broadcast> ownNode;

    /** The local sessions whose last broadcast has not reached every node. */
    private final Set<String> unsent = ConcurrentHashMap.newKeySet();

    /** @param ownNode receives the presence that this node has requested from its own sessions */
    BroadcastSender(
            RouterDependencies dependencies, RoutingFrameSender link, BiConsumer<NodeId, Frame.Broadcast> ownNode) {
        this.cluster = dependencies.cluster();
        this.endpoints = dependencies.endpoints();
        this.link = link;
        this.ownNode = ownNode;
    }

    /** The previous node of a session may have announced it without replicating that fact. */
    static boolean mayBeCached(ClientSession session) {
        return session.get(ANNOUNCED) || session.hasMigrated();
    }

    void send(ClientSession session, Frame.Broadcast broadcast) {
        session.set(ANNOUNCED, true);
        otherNodes().forEach(node -> sendTo(node, broadcast, session));
    }

    private List<NodeId> otherNodes() {
        return cluster.members().otherServers();
    }

    private void sendTo(NodeId node, Frame.Broadcast broadcast, ClientSession session) {
        if (node.equals(cluster.self())) {
            ownNode.accept(node, broadcast);
        } else if (!link.send(node, broadcast, session)) {
            unsent.add(session.id());
        }
    }

    /** Sends the current presence of a local session to one node. */
    void repeat(NodeId node, String sessionId) {
        if (endpoints.get(sessionId) instanceof ClientSession session) {
            session.runLater(() -> {
                if (!session.isClosed() && !session.isRestoring() && !session.isSuperseded()) {
                    Presence current = Objects.requireNonNullElse(
                            session.presence(), Presence.of(Presence.Type.UNAVAILABLE, session.address(), null));
                    session.set(ANNOUNCED, true);
                    sendTo(node, new Frame.Broadcast(sessionId, true, current), session);
                }
            });
        }
    }

    /** Asks a session on any node for its presence. */
    void request(Binding binding) {
        if (binding.node().equals(cluster.self())) {
            repeat(cluster.self(), binding.session());
        } else if (!binding.waiting()) {
            link.send(binding.node(), new Frame.BroadcastRequest(binding.session()));
        }
    }

    void repeatUnsent() {
        for (String session : List.copyOf(unsent)) {
            unsent.remove(session);
            otherNodes().forEach(node -> repeat(node, session));
        }
    }
}
