package org.trestle.operations.floating;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.trestle.cluster.api.NodeId;

/** Holds the endpoints of the other nodes' connections, in memory. Thread-safe. */
final class EndpointReplicaStore {
    private final ToLongFunction<NodeId> epochs;
    private final Object lock = new Object();
    private final Map<NodeId, Replica> replicas = new HashMap<>();
    private final Map<NodeId, Set<TcpEndpoints>> ended = new HashMap<>();

    private record Replica(long epoch, long number, Set<TcpEndpoints> connections) {}

    /** @param epochs returns a node's epoch according to the log, or 0 if the node is not up */
    EndpointReplicaStore(ToLongFunction<NodeId> epochs) {
        this.epochs = epochs;
    }

    /** Applies an update, or returns false if it is outdated or an earlier one is missing. */
    boolean apply(EndpointUpdate update) {
        synchronized (lock) {
            if (update.epoch() != epochs.applyAsLong(update.node())) {
                return false;
            }
            endUnless(update.node(), update.epoch());
            Replica known = replicas.get(update.node());
            long last = known == null ? EndpointUpdate.NONE : known.number();
            boolean replaces = update.previous() == EndpointUpdate.NONE;
            if (replaces ? update.number() <= last : update.previous() != last) {
                return false;
            }
            Set<TcpEndpoints> connections = known == null || replaces ? new LinkedHashSet<>() : known.connections();
            update.changes().forEach((connection, open) -> {
                if (!open) {
                    connections.remove(connection);
                } else if (connections.size() < EndpointReplicator.MAX_CONNECTIONS) {
                    connections.add(connection);
                }
            });
            replicas.put(update.node(), new Replica(update.epoch(), update.number(), connections));
            return true;
        }
    }

    /**
     * Removes and returns the connections of the epochs that have ended. The log ends an epoch when it declares the node lost, or when
     * a node that has restarted quickly begins its next one.
     */
    Map<NodeId, Set<TcpEndpoints>> removeEnded() {
        synchronized (lock) {
            List.copyOf(replicas.keySet()).forEach(node -> endUnless(node, epochs.applyAsLong(node)));
            Map<NodeId, Set<TcpEndpoints>> removed = Map.copyOf(ended);
            ended.clear();
            return removed;
        }
    }

    private void endUnless(NodeId node, long currentEpoch) {
        Replica known = replicas.get(node);
        if (known != null && known.epoch() != currentEpoch) {
            replicas.remove(node);
            if (!known.connections().isEmpty()) {
                ended.put(node, known.connections());
            }
        }
    }

    int size() {
        synchronized (lock) {
            return replicas.values().stream()
                    .mapToInt(replica -> replica.connections().size())
                    .sum();
        }
    }
}
