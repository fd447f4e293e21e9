package org.trestle.cluster.transport;

import io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;

/** The inbound connections from other nodes. Thread-safe. */
final class InboundConnections {
    private final Object lock = new Object();
    private final int perPeer;
    private final int maxUnauthenticated;
    private final Map<NodeId, Deque<Channel>> peers = new HashMap<>();
    private final Set<Channel> unknown = new HashSet<>();

    InboundConnections(int perPeer, int maxUnauthenticated) {
        this.perPeer = perPeer;
        this.maxUnauthenticated = maxUnauthenticated;
    }

    /** Registers an unauthenticated connection. Returns false if there are too many. */
    boolean register(Channel channel) {
        synchronized (lock) {
            return unknown.size() < maxUnauthenticated && unknown.add(channel);
        }
    }

    /** Assigns the connection to {@code node}, and closes that node's oldest connection if it has too many. */
    void authenticated(NodeId node, Channel channel) {
        Channel oldest = null;
        synchronized (lock) {
            unknown.remove(channel);
            Deque<Channel> connections = peers.computeIfAbsent(node, fresh -> new ArrayDeque<>());
            connections.addLast(channel);
            if (connections.size() > perPeer) {
                oldest = connections.pollFirst();
            }
        }
        if (oldest != null) {
            oldest.close();
        }
    }

    /** Stops tracking a connection, either because it has closed or because another component tracks it from now on. */
    void unregister(@Nullable NodeId node, Channel channel) {
        synchronized (lock) {
            unknown.remove(channel);
            Deque<Channel> connections = node == null ? null : peers.get(node);
            if (connections != null && connections.remove(channel) && connections.isEmpty()) {
                peers.remove(node);
            }
        }
    }

    void close(NodeId node) {
        List<Channel> gone;
        synchronized (lock) {
            gone = List.copyOf(peers.getOrDefault(node, new ArrayDeque<>()));
        }
        gone.forEach(Channel::close);
    }

    void closeAll() {
        List<Channel> gone = new ArrayList<>();
        synchronized (lock) {
            gone.addAll(unknown);
            peers.values().forEach(gone::addAll);
        }
        gone.forEach(Channel::close);
    }

    /** Returns the number of authenticated connections from the node. */
    int count(NodeId node) {
        synchronized (lock) {
            Deque<Channel> connections = peers.get(node);
            return connections == null ? 0 : connections.size();
        }
    }
}
