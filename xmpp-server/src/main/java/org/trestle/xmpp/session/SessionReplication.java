package org.trestle.xmpp.session;

import io.netty.buffer.ByteBuf;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.NodeId;

/**
 * Replicates this node's sessions to its standby, so that they survive this node, and fetches the replicas of sessions
 * that migrate here.
 */
public interface SessionReplication {

    /** Returns whether this node currently has a standby. Thread-safe. */
    boolean hasStandby();

    /**
     * Returns whether another node may have taken over this node's sessions, because this node was isolated or paused
     * for longer than its lease. This can be true before the node has fenced itself. Thread-safe.
     */
    boolean mayHaveFailedOver();

    /**
     * Whether clients may send stanzas again after a failover, so that stanzas need sequence numbers. This remains true while a node
     * is temporarily without a standby, because the node keeps its own sessions when it is fenced. Thread-safe.
     */
    default boolean supportsFailover() {
        return hasStandby();
    }

    /**
     * Returns the buffer for this session's next replication record; see {@link SessionReplica}. Call it only while
     * {@link #hasStandby}, on the session's event loop.
     */
    ByteBuf nextRecord(ClientSession session);

    /**
     * Schedules a call of {@link ClientSession#writeReplicationRecords} for the end of the current event loop iteration. Runs on the
     * session's event loop.
     */
    void markDirty(ClientSession session);

    /**
     * Runs {@code task} when the standby has acknowledged all records written for the session so far, or when this node
     * continues without the standby. Tasks run in order. Runs on the session's event loop.
     */
    void whenReplicated(ClientSession session, Runnable task);

    /**
     * Sends a full snapshot of the session, which replaces any replica on the standby. Runs on the session's event
     * loop.
     */
    void replicateSnapshot(ClientSession session);

    /** Deletes the session's replica on the standby. Runs on the session's event loop. */
    void deleteReplica(ClientSession session);

    /**
     * Runs {@code task} on the endpoint's event loop once the other nodes have acknowledged everything that this node
     * has sent so far, so that a crash of this node can no longer lose it.
     */
    void whenSafe(Endpoint endpoint, Runnable task);

    /**
     * Fetches the state of a session from the node that hosted it, or held its replica, before it moved here. Must be
     * called while the log entry of that move is being applied.
     */
    CompletionStage<SessionReplica> fetch(NodeId node, String session);

    /** Asks a node whether it hosts the session. Fails if the node does not answer. */
    CompletionStage<Boolean> hostsSession(NodeId node, String session);

    /** Returns whether this node holds a replica of the session. Thread-safe. */
    boolean hasReplica(String session);

    /** Disables replication. */
    SessionReplication NONE = new SessionReplication() {
        @Override
        public boolean hasStandby() {
            return false;
        }

        @Override
        public boolean mayHaveFailedOver() {
            return false;
        }

        @Override
        public ByteBuf nextRecord(ClientSession session) {
            throw new IllegalStateException("session replication is disabled");
        }

        @Override
        public void markDirty(ClientSession session) {}

        @Override
        public void whenReplicated(ClientSession session, Runnable task) {
            task.run();
        }

        @Override
        public void replicateSnapshot(ClientSession session) {}

        @Override
        public void deleteReplica(ClientSession session) {}

        @Override
        public void whenSafe(Endpoint endpoint, Runnable task) {
            task.run();
        }

        @Override
        public CompletionStage<SessionReplica> fetch(NodeId node, String session) {
            return CompletableFuture.failedFuture(new IllegalStateException("session replication is disabled"));
        }

        @Override
        public CompletionStage<Boolean> hostsSession(NodeId node, String session) {
            return CompletableFuture.completedFuture(false);
        }

        @Override
        public boolean hasReplica(String session) {
            return false;
        }
    };
}
