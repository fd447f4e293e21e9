package org.trestle.xmpp.replication;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Retry;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;

/**
 * Fetches the state of a moving session, and saves the session if its previous node fails before it has handed the state over.
 * The standby of that node still has the session's replica, and hands that over instead. It is asked only after the node has been
 * declared lost, because the senders then resend the stanzas that the replica lacks.
 *
 * <p>A failed fetch ends the session, so a timeout only causes another request. The fetch fails when each node that had the state
 * has denied that it still has it, or has been declared lost and does not answer. Thread-safe.
 */
final class TransferFallback {
    private static final Logger LOG = LoggerFactory.getLogger(TransferFallback.class);
    private static final String SUBJECT = "session-replica";
    private static final String RESENT_SUBJECT = "session-resent";

    /** How long this node waits for an answer. A call to this node itself has no other timeout. */
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private final Cluster cluster;
    private final SessionReplicator replicator;
    private final ReplicaStore store;
    private final Timers timers;
    private final Set<Fetch> pending = ConcurrentHashMap.newKeySet();

    TransferFallback(Cluster cluster, SessionReplicator replicator, Timers timers) {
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
                                        applied -> store.transferReplica(new String(request, StandardCharsets.UTF_8))));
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
        CompletableFuture<?> all = CompletableFuture.allOf(cluster.members().serversUp().stream()
                .filter(node -> !node.equals(lost))
                .map(node ->
                        cluster.rpc().call(node, RESENT_SUBJECT, new byte[0]).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new));
        Timers.Timer timer = timers.after(TIMEOUT, () -> all.complete(null));
        return all.exceptionally(unanswered -> null).thenRun(timer::cancel);
    }

    /**
     * Returns the state of a session from its previous node or from that node's standby. The previous node is asked even if it has
     * been lost since the move, because it still answers if it was only fenced.
     *
     * @param isReplica whether the previous node held a replica, and not the session itself
     */
    CompletionStage<SessionReplica> fetch(SessionMove move, boolean isReplica) {
        Fetch fetch = new Fetch(move);
        pending.add(fetch);
        fetch.askPreviousNode(() -> replicator.fetch(move, isReplica));
        fetch.askStandbyIfNodeIsLost();
        return fetch.result.whenComplete((state, failure) -> pending.remove(fetch));
    }

    void nodeLost() {
        List.copyOf(pending).forEach(Fetch::askStandbyIfNodeIsLost);
    }

    private final class Fetch {
        final CompletableFuture<SessionReplica> result = new CompletableFuture<>();
        private final SessionMove move;
        private final AtomicBoolean hasAskedStandby = new AtomicBoolean();

        /** The number of nodes that may still have the state. */
        private final AtomicInteger sources;

        Fetch(SessionMove move) {
            this.move = move;
            sources = new AtomicInteger(move.standby() == null ? 1 : 2);
        }

        private boolean isNodeLost() {
            return store.lost().isLostAfter(move.from(), move.index());
        }

        void askPreviousNode(Supplier<CompletionStage<SessionReplica>> request) {
            boolean wasLost = isNodeLost();
            onFailure(request.get(), failure -> {
                boolean isDenied = TransferStates.isDenial(failure);
                if (isDenied ? move.standby() == null || isNodeLost() : wasLost && cluster.hasValidLease()) {
                    giveUp(move.from(), failure);
                    return;
                }
                if (isDenied) {
                    // The standby is not asked while the node serves. The status would not show a crash of a moment
                    // ago.
                    replicator
                            .hostsSession(move.from(), SessionMove.sessionOf(move.id()))
                            .thenRun(() -> {
                                if (!isNodeLost()) {
                                    result.completeExceptionally(failure);
                                }
                            });
                }
                retry(() -> askPreviousNode(() -> request(move.from())));
            });
        }

        void askStandbyIfNodeIsLost() {
            NodeId standby = move.standby();
            if (standby != null && isNodeLost() && hasAskedStandby.compareAndSet(false, true)) {
                askStandby(standby);
            }
        }

        private void askStandby(NodeId standby) {
            boolean wasOut = !cluster.standbys().acceptsReplicas(standby);
            onFailure(request(standby), failure -> {
                if (TransferStates.isDenial(failure) || (wasOut && cluster.hasValidLease())) {
                    giveUp(standby, failure);
                } else {
                    retry(() -> askStandby(standby));
                }
            });
        }

        /** Unlike the first request to the previous node, this one is denied by a node that no longer has the state. */
        private CompletionStage<SessionReplica> request(NodeId node) {
            return cluster.rpc()
                    .call(node, SUBJECT, move.id().getBytes(StandardCharsets.UTF_8))
                    .thenApply(SessionReplica::readTransfer);
        }

        /** Passes a failure or a timeout of a request to {@code handler}. An answer completes the fetch, however late it is. */
        private void onFailure(CompletionStage<SessionReplica> answer, Consumer<Throwable> handler) {
            CompletableFuture<Throwable> failed = new CompletableFuture<>();
            Timers.Timer timer = timers.after(TIMEOUT, () -> failed.complete(new TimeoutException("no answer")));
            answer.whenComplete((state, failure) -> {
                timer.cancel();
                if (failure == null) {
                    result.complete(state);
                } else {
                    failed.complete(failure);
                }
            });
            failed.thenAccept(failure -> {
                if (!result.isDone()) {
                    handler.accept(failure);
                }
            });
        }

        private void retry(Runnable request) {
            timers.after(Retry.PAUSE, () -> {
                if (!result.isDone() && !replicator.isClosed()) {
                    request.run();
                }
            });
        }

        private void giveUp(NodeId node, Throwable failure) {
            LOG.info(
                    "node={} did not hand over the state of a moving session: {}",
                    node,
                    FailureCauses.describe(failure));
            if (sources.decrementAndGet() == 0) {
                result.completeExceptionally(failure);
            }
        }
    }
}
