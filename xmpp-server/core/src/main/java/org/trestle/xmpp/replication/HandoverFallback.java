package org.trestle.xmpp.replication;

import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.time.Timers;

/**
 * Saves a moving session whose previous node fails before it has handed the state over. The standby of that node still has
 * the session's replica, and hands that over instead. It is asked only after the node has been declared lost, because the
 * senders then resend the stanzas that the replica lacks. Thread-safe.
 */
final class HandoverFallback {
    private static final Logger LOG = LoggerFactory.getLogger(HandoverFallback.class);
    private static final String SUBJECT = "session-replica";

    /** How long an unreachable node may take to be declared lost, and its standby to answer. */
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private record Fetch(NodeId node, NodeId standby, String moveId) {}

    private final Cluster cluster;
    private final ReplicaStore store;
    private final Timers timers;
    private final Map<Fetch, CompletableFuture<SessionReplica>> pending = new ConcurrentHashMap<>();

    HandoverFallback(Cluster cluster, ReplicaStore store, Timers timers) {
        this.cluster = cluster;
        this.store = store;
        this.timers = timers;
        // The barrier makes sure that this node has applied the move.
        cluster.rpc()
                .register(
                        SUBJECT,
                        request -> cluster.tables()
                                .barrier()
                                .thenCompose(
                                        applied -> store.handOverReplica(new String(request, StandardCharsets.UTF_8))));
    }

    /**
     * Returns the state of a session from its previous node or from that node's standby. Must be called while the log entry
     * of the move is being applied.
     *
     * @param before the session's directory entry before the move
     * @param handover the answer of the previous node
     */
    CompletionStage<SessionReplica> guard(Binding before, CompletionStage<SessionReplica> handover) {
        NodeId standby = cluster.standbys().standbyOf(before.node());
        if (standby == null || before.waiting() || cluster.level() < Cluster.LEVEL_DURABLE_STANDBY) {
            return handover;
        }
        Fetch fetch = new Fetch(before.node(), standby, store.moveId(before.session()));
        CompletableFuture<SessionReplica> result = new CompletableFuture<>();
        pending.put(fetch, result);
        handover.whenComplete((state, failure) -> {
            if (failure == null) {
                result.complete(state);
            } else if (pending.containsKey(fetch) && isUp(fetch.node)) {
                result.completeExceptionally(failure);
            } else {
                timers.after(TIMEOUT, () -> result.completeExceptionally(failure));
            }
        });
        return result.whenComplete((state, failure) -> pending.remove(fetch));
    }

    private boolean isUp(NodeId node) {
        return cluster.status().peers().stream().anyMatch(peer -> peer.id().equals(node) && peer.up());
    }

    void nodeLost(NodeId node) {
        for (Fetch fetch : List.copyOf(pending.keySet())) {
            CompletableFuture<SessionReplica> result = fetch.node.equals(node) ? pending.remove(fetch) : null;
            if (result != null) {
                // A failure is only logged: the previous node may still answer, and the timeout covers the other cases.
                cluster.rpc()
                        .call(fetch.standby, SUBJECT, fetch.moveId.getBytes(StandardCharsets.UTF_8))
                        .thenAccept(
                                state -> result.complete(SessionReplica.readHandover(Unpooled.wrappedBuffer(state))))
                        .exceptionally(failure -> {
                            LOG.info(
                                    "node={} did not hand over the replica of a moving session: {}",
                                    fetch.standby,
                                    failure.toString());
                            return null;
                        });
            }
        }
    }
}
