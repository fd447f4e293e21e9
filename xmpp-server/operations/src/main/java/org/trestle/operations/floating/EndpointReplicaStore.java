package org.trestle.operations.floating;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.trestle.cluster.api.NodeId;

/** Holds the endpoints of the other nodes' connections, in memory. Thread-safe. */
final class EndpointReplicaStore {
    private final ToLongFunction<NodeId> epochs;
    private final Object lock = new Object();
    private final Map<NodeId, Replica> replicas = new HashMap<>();
    private final Map<NodeId, Set<TcpEndpoints>> ended = new HashMap<>();

    /** The connections of one node in one of its epochs. */
    private static final class Replica {
        final long epoch;
        final Map<InetAddress, Set<TcpEndpoints>> byAddress = new HashMap<>();

        /** The addresses whose connections this node has probed since it got the address. */
        final Set<InetAddress> probed = new HashSet<>();

        long number;
        int size;

        Replica(long epoch) {
            this.epoch = epoch;
        }

        void add(TcpEndpoints connection) {
            InetAddress address = connection.server().getAddress();
            if (size < EndpointReplicator.MAX_CONNECTIONS
                    && byAddress
                            .computeIfAbsent(address, first -> new LinkedHashSet<>())
                            .add(connection)) {
                size++;
                probed.remove(address);
            }
        }

        void remove(TcpEndpoints connection) {
            byAddress.computeIfPresent(connection.server().getAddress(), (address, connections) -> {
                size -= connections.remove(connection) ? 1 : 0;
                return connections.isEmpty() ? null : connections;
            });
        }

        Set<TcpEndpoints> at(Predicate<InetAddress> addresses) {
            Set<TcpEndpoints> found = new LinkedHashSet<>();
            byAddress.forEach((address, connections) -> {
                if (addresses.test(address)) {
                    found.addAll(connections);
                }
            });
            return found;
        }
    }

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
            long last = known == null ? EndpointUpdate.NONE : known.number;
            boolean replaces = update.previous() == EndpointUpdate.NONE;
            if (replaces ? update.number() <= last : update.previous() != last) {
                return false;
            }
            Replica replica = known == null || replaces ? new Replica(update.epoch()) : known;
            update.changes().forEach((connection, open) -> {
                if (open) {
                    replica.add(connection);
                } else {
                    replica.remove(connection);
                }
            });
            replica.number = update.number();
            replicas.put(update.node(), replica);
            return true;
        }
    }

    /**
     * Returns whether a node has connections at an address of this host that {@link #takeUnprobed} has not returned. The connections at
     * all other addresses count as unprobed again, because those addresses may move here once more.
     */
    boolean hasUnprobed(Predicate<InetAddress> isLocal) {
        synchronized (lock) {
            replicas.values().forEach(replica -> replica.probed.removeIf(isLocal.negate()));
            return replicas.values().stream()
                    .anyMatch(replica -> replica.byAddress.keySet().stream()
                            .anyMatch(address -> isLocal.test(address) && !replica.probed.contains(address)));
        }
    }

    /** Returns a running node's connections at the addresses that have moved here, once for each move. The records stay. */
    Set<TcpEndpoints> takeUnprobed(NodeId node, Predicate<InetAddress> hasMovedHere) {
        synchronized (lock) {
            Replica replica = replicas.get(node);
            return replica == null
                    ? Set.of()
                    : replica.at(address -> hasMovedHere.test(address) && replica.probed.add(address));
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
        if (known != null && known.epoch != currentEpoch) {
            replicas.remove(node);
            if (known.size > 0) {
                ended.put(node, known.at(address -> true));
            }
        }
    }

    int size() {
        synchronized (lock) {
            return replicas.values().stream().mapToInt(replica -> replica.size).sum();
        }
    }
}
