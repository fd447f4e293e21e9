package org.trestle.xmpp.replication;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;

/**
 * Saves a moving session whose previous node fails before it has handed the state over. The standby of that node still has
 * the session's replica, and hands that over instead. It is asked only after the node has been declared lost, because the
 * senders then resend the stanzas that the replica lacks. Thread-safe.
 */
final class HandoverFallback {
    private static final Logger LOG = LoggerFactory.getLogger(HandoverFallback.class);
    private static final String SUBJECT = "session-replica";
    private static final String RESENT_SUBJECT = "session-resent";

    /** How long an unreachable node may take to be declared lost, and its standby to answer. */
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private record Fetch(NodeId node, NodeId standby, String moveId) {}

    private final Cluster cluster;
    private final SessionReplicator replicator;
    private final ReplicaStore store;
    private final Timers timers;
    private final Map<Fetch, CompletableFuture<SessionReplica>> pending = new ConcurrentHashMap<>();

    HandoverFallback(Cluster cluster, SessionReplicator replicator, Timers timers) {
        this.cluster = cluster;
        this.replicator = replicator;
        this.store = replicator.store();
        this.timers = timers;
        // The barrier makes sure that this node has applied the move.
        cluster.rpc()
                .register(
                        SUBJECT,
                        request -> cluster.tables()
                                .barrier()
                                .thenCompose(
                                        applied -> store.handOverReplica(new String(request, StandardCharsets.UTF_8))));
        cluster.rpc()
                .register(
                        RESENT_SUBJECT,
                        request -> cluster.tables()
                                .barrier()
                                .thenCompose(applied -> replicator.awaitResentFrames())
                                .thenApply(resent -> new byte[0]));
    }

    /**
     * Completes when the other nodes have resent what a lost node had not replicated. That node may have forwarded their later
     * stanzas, which can be sorted into order only until the session is restored. A node that fails too is not awaited.
     */
    CompletionStage<?> awaitResends(NodeId lost) {
        CompletableFuture<?> all = CompletableFuture.allOf(cluster.status().servers().stream()
                .filter(peer -> peer.up() && !peer.id().equals(lost))
                .map(peer -> cluster.rpc()
                        .call(peer.id(), RESENT_SUBJECT, new byte[0])
                        .toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new));
        Timers.Timer timer = timers.after(TIMEOUT, () -> all.complete(null)); // A call to this node has no timeout.
        return all.exceptionally(unanswered -> null).thenRun(timer::cancel);
    }

    /**
     * Returns the state of a session from its previous node or from that node's standby.
     *
     * @param handover the answer of the previous node
     */
    CompletionStage<SessionReplica> guard(SessionMove move, CompletionStage<SessionReplica> handover) {
        NodeId standby = move.standby();
        if (standby == null) {
            return handover;
        }
        Fetch fetch = new Fetch(move.from(), standby, move.id());
        CompletableFuture<SessionReplica> result = new CompletableFuture<>();
        pending.put(fetch, result);
        handover.whenComplete((state, failure) -> {
            if (failure == null) {
                result.complete(state);
                return;
            }
            timers.after(TIMEOUT, () -> result.completeExceptionally(failure));
            // The failure is final if the node still answers. Its status would not show a crash of a moment ago.
            replicator
                    .hostsSession(fetch.node, SessionMove.sessionOf(fetch.moveId))
                    .thenRun(() -> {
                        if (pending.containsKey(fetch)) {
                            result.completeExceptionally(failure);
                        }
                    });
        });
        return result.whenComplete((state, failure) -> pending.remove(fetch));
    }

    /**
     * Like {@link #guard}, for the move of a session to a node that has failed since. The previous node may have been lost
     * too, but still answers if it was only fenced.
     */
    CompletionStage<SessionReplica> guardAgain(SessionMove move, CompletionStage<SessionReplica> handover) {
        NodeId standby = move.standby();
        CompletableFuture<SessionReplica> result = new CompletableFuture<>();
        boolean asksBoth = standby != null && store.lost().isLostAfter(move.from(), move.index());
        CompletionStage<?> answers = (asksBoth ? handover : guard(move, handover)).thenAccept(result::complete);
        if (standby != null && asksBoth) {
            answers = CompletableFuture.allOf(
                    answers.toCompletableFuture(),
                    fetchReplica(standby, move.id())
                            .thenAccept(result::complete)
                            .toCompletableFuture());
        }
        answers.exceptionally(failure -> {
            result.completeExceptionally(failure);
            return null;
        });
        // A node that has evicted the state does not answer, and a call to this node itself has no timeout.
        Timers.Timer timer = timers.after(
                TIMEOUT, () -> result.completeExceptionally(new TimeoutException("no node has the session's state")));
        return result.whenComplete((replica, failure) -> timer.cancel());
    }

    private CompletionStage<SessionReplica> fetchReplica(NodeId standby, String moveId) {
        return cluster.rpc()
                .call(standby, SUBJECT, moveId.getBytes(StandardCharsets.UTF_8))
                .thenApply(SessionReplica::readHandover);
    }

    void nodeLost(NodeId node) {
        for (Fetch fetch : List.copyOf(pending.keySet())) {
            CompletableFuture<SessionReplica> result = fetch.node.equals(node) ? pending.remove(fetch) : null;
            if (result != null) {
                // A failure is only logged: the previous node may still answer, and the timeout covers the other cases.
                fetchReplica(fetch.standby, fetch.moveId)
                        .thenAccept(result::complete)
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
