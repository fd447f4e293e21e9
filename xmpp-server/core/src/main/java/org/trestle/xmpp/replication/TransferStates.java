package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.FailoverRouting;
import org.trestle.xmpp.sm.ResumableStream;

/**
 * Provides the state of the sessions that have moved away from this node, by the ID of the move. Thread-safe.
 *
 * <p>Before a timer discards a state, a replica or the stanzas that were collected for a move, it asks the new node whether the session is
 * restored.
 */
final class TransferStates {
    /** How long the state of a session can be fetched at least. It is kept for as long as the move is unfinished. */
    private static final Duration RETENTION = Duration.ofSeconds(30);

    /** The failure of a request for a state that this node does not have. Other nodes recognize these words. */
    private static final String DENIAL = "this node has neither the session nor a replica of it";

    private static final int BUDGET_DIVISOR = 8;

    private final MigratedSessionStateCache cache;
    private final FailoverRouting router;
    private final Cluster cluster;

    /** @param replicaBytes the limit of all replicas, a share of which may be kept after it has been fetched */
    TransferStates(Cluster cluster, FailoverRouting router, Timers timers, long replicaBytes) {
        this.router = router;
        this.cluster = cluster;
        this.cache = new MigratedSessionStateCache(timers, RETENTION, replicaBytes / BUDGET_DIVISOR);
    }

    MigratedSessionStateCache cache() {
        return cache;
    }

    /** Records that this node is going to provide the state of a move, and keeps that state until the move has finished. */
    void promise(String moveId, Binding session) {
        cache.retain(moveId, () -> isMoving(session));
    }

    /**
     * Completes with false if the session has ended, or if its node has restored it. Until then, a timer must not discard anything
     * from which the session could continue.
     */
    CompletionStage<Boolean> isMoving(Binding session) {
        Binding now = cluster.directory().binding(session.account(), session.resource());
        if (now == null || !now.session().equals(session.session())) {
            return CompletableFuture.completedFuture(false);
        }
        return now.waiting()
                ? CompletableFuture.completedFuture(true)
                : SessionReplicator.hostsSession(cluster, now.node(), now.session())
                        .handle((isHosted, failure) -> failure != null || !isHosted);
    }

    /** Returns the encoded state. It may be requested before this node has applied the move. */
    CompletionStage<byte[]> fetch(String moveId) {
        return cache.fetch(moveId);
    }

    /**
     * Provides the state from a replica.
     *
     * @param committed the sequence number of the client's last room message in the log before the move
     */
    void provide(String moveId, SessionReplica replica, int committed) {
        cache.state(moveId).complete(encode(replica, committed));
    }

    private static byte[] encode(SessionReplica replica, int committed) {
        ByteBuf out = Unpooled.buffer(512);
        synchronized (replica) {
            replica.committed(committed);
            replica.writeForTransfer(out);
        }
        return ByteBufUtil.getBytes(out);
    }

    /**
     * Provides the state of a local session, and closes it. It waits for nothing, because the journal has what is unsettled.
     * Runs on the session's event loop.
     */
    void provide(String moveId, ClientSession session, int committed) {
        session.setCsiQueue(null); // A resumed stream is active, so the deferred presence joins the queue.
        if (session.isClosed()) {
            refuse(moveId);
            return;
        }
        SessionReplica replica = SessionReplicaConverter.capture(session, router);
        if (replica.journal() == null) {
            // The client resends the rest. If both nodes fail, it resumes from this node's replica, whose count must
            // not be lower.
            replica.handled(ResumableStream.of(session).inbound().safe());
        }
        byte[] state = encode(replica, committed);
        session.lifecycle().closeAfterMigration();
        cache.state(moveId).complete(state);
    }

    void refuse(String moveId) {
        cache.state(moveId).completeExceptionally(unknownSession());
    }

    static IllegalStateException unknownSession() {
        return new IllegalStateException(DENIAL);
    }

    /** Returns whether a node has answered that it does not have a state, as opposed to not answering. */
    static boolean isDenial(Throwable failure) {
        return FailureCauses.describe(failure).contains(DENIAL);
    }
}
