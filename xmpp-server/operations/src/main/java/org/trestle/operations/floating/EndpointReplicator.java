package org.trestle.operations.floating;

import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;

/**
 * Replicates the endpoints of this node's connections to all other nodes, because any of them may get its address. The changes travel
 * in batches outside the log, so no login waits for them. A node that has missed an update, or has a new epoch, gets all connections
 * again. Thread-safe.
 */
final class EndpointReplicator {
    static final int MAX_CONNECTIONS = 100_000;
    static final int MAX_CHANGES_PER_UPDATE = 2_000;
    static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final Supplier<NodeId> self;
    private final BooleanSupplier maySend;
    private final BiFunction<NodeId, EndpointUpdate, CompletionStage<?>> transport;
    private final Object lock = new Object();

    /** The value identifies the socket, because a new connection can reuse the endpoints before the old one is reported as closed. */
    private final Map<TcpEndpoints, Object> connections = new HashMap<>();

    private final Map<NodeId, Replica> replicas = new HashMap<>();
    private long epoch;
    private long lastNumber;
    private long nowNanos;

    /** What another node has yet to receive in one of its epochs. */
    private static final class Replica {
        final NodeId node;
        final long epoch;
        final Map<TcpEndpoints, Boolean> unsent = new LinkedHashMap<>();
        long previous = EndpointUpdate.NONE;
        boolean inFlight;
        boolean failed;
        long retryAtNanos;

        Replica(NodeId node, long epoch) {
            this.node = node;
            this.epoch = epoch;
        }

        /** The changes of a connection alternate, so the second of two unsent ones cancels the first. */
        void change(TcpEndpoints connection, boolean open) {
            if (unsent.remove(connection) == null) {
                unsent.put(connection, open);
            }
        }
    }

    /**
     * @param maySend must be false while this node is fenced. It closes its connections then, but their peers may never learn that.
     * @param transport sends an update, and fails unless the node has applied it
     */
    EndpointReplicator(
            Supplier<NodeId> self,
            BooleanSupplier maySend,
            BiFunction<NodeId, EndpointUpdate, CompletionStage<?>> transport) {
        this.self = self;
        this.maySend = maySend;
        this.transport = transport;
    }

    /** Records a connection, or returns false if the limit is reached. */
    boolean opened(TcpEndpoints connection, Object socket) {
        synchronized (lock) {
            if (connections.size() >= MAX_CONNECTIONS) {
                return false;
            }
            if (connections.put(connection, socket) == null) {
                replicas.values().forEach(replica -> replica.change(connection, true));
            }
            return true;
        }
    }

    void closed(TcpEndpoints connection, Object socket) {
        synchronized (lock) {
            if (connections.remove(connection, socket)) {
                replicas.values().forEach(replica -> replica.change(connection, false));
            }
        }
    }

    /**
     * Sends the changes since the last call.
     *
     * @param ownEpoch this node's epoch, or 0 if it has none
     * @param others the epochs of the other nodes that are up
     */
    void flush(long ownEpoch, Map<NodeId, Long> others, long nanos) {
        synchronized (lock) {
            nowNanos = nanos;
            replicas.values()
                    .removeIf(replica -> ownEpoch != epoch
                            || replica.epoch != others.getOrDefault(replica.node, 0L)
                            || (replica.failed && nanos - replica.retryAtNanos >= 0));
            epoch = ownEpoch;
            if (ownEpoch != 0) {
                others.forEach((node, itsEpoch) -> send(replicas.computeIfAbsent(node, key -> start(node, itsEpoch))));
            }
        }
    }

    private Replica start(NodeId node, long itsEpoch) {
        Replica replica = new Replica(node, itsEpoch);
        connections.keySet().forEach(connection -> replica.change(connection, true));
        return replica;
    }

    private void send(Replica replica) {
        boolean isCurrent = replica.unsent.isEmpty() && replica.previous != EndpointUpdate.NONE;
        if (isCurrent || replica.inFlight || replica.failed || !maySend.getAsBoolean()) {
            return;
        }
        Map<TcpEndpoints, Boolean> changes = new LinkedHashMap<>();
        Iterator<Map.Entry<TcpEndpoints, Boolean>> unsent =
                replica.unsent.entrySet().iterator();
        while (unsent.hasNext() && changes.size() < MAX_CHANGES_PER_UPDATE) {
            Map.Entry<TcpEndpoints, Boolean> change = unsent.next();
            changes.put(change.getKey(), change.getValue());
            unsent.remove();
        }
        EndpointUpdate update = new EndpointUpdate(self.get(), epoch, ++lastNumber, replica.previous, changes);
        replica.previous = update.number();
        replica.inFlight = true;
        transport.apply(replica.node, update).whenComplete((applied, failure) -> answered(replica, failure));
    }

    private void answered(Replica replica, @Nullable Throwable failure) {
        synchronized (lock) {
            replica.inFlight = false;
            if (failure != null) {
                replica.failed = true;
                replica.retryAtNanos = nowNanos + RETRY_DELAY.toNanos();
            } else if (replica.unsent.size() >= MAX_CHANGES_PER_UPDATE && replica.equals(replicas.get(replica.node))) {
                send(replica);
            }
        }
    }
}
