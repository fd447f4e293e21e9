package org.trestle.xmpp.session;

import io.netty.buffer.ByteBuf;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.NodeId;

/**
 * Replicates this node's sessions to its standby, so that they survive this node, and fetches the replicas of sessions
 * that migrate here.
 */
public interface Copies {

    /** Returns whether this node currently has a standby. Thread-safe. */
    boolean isOn();

    /**
     * Returns whether another node may have taken over this node's sessions, because this node was isolated or paused
     * for longer than its lease. This can be true before the node has fenced itself. Thread-safe.
     */
    boolean mayBeElsewhere();

    /**
     * Whether clients may send stanzas again after a failover, so that stanzas need sequence numbers. This remains true while a node
     * is temporarily without a standby, because the node keeps its own sessions when it is fenced. Thread-safe.
     */
    default boolean supportsFailover() {
        return isOn();
    }

    /**
     * Returns the buffer for this session's next replication record; see {@link SessionCopy}. Call it only while
     * {@link #isOn}, on the session's event loop.
     */
    ByteBuf word(ClientSession session);

    /**
     * Schedules a call of {@link ClientSession#report} for the end of the current event loop iteration. Runs on the
     * session's event loop.
     */
    void touched(ClientSession session);

    /**
     * Runs {@code task} when the standby has acknowledged all records written for the session so far, or when this node
     * continues without the standby. Tasks run in order. Runs on the session's event loop.
     */
    void whenKnown(ClientSession session, Runnable task);

    /**
     * Sends a full snapshot of the session, which replaces any replica on the standby. Runs on the session's event
     * loop.
     */
    void whole(ClientSession session);

    /** Deletes the session's replica on the standby. Runs on the session's event loop. */
    void over(ClientSession session);

    /**
     * Runs {@code task} on the endpoint's event loop once the other nodes have acknowledged everything that this node
     * has sent so far, so that a crash of this node can no longer lose it.
     */
    void whenSafe(Endpoint endpoint, Runnable task);

    /**
     * Fetches the state of a session from the node that hosted it, or held its replica, before it moved here. Must be
     * called while the log entry of that move is being applied.
     */
    CompletionStage<SessionCopy> fetch(NodeId node, String session);

    /** Asks a node whether it hosts the session. Fails if the node does not answer. */
    CompletionStage<Boolean> has(NodeId node, String session);

    /** Returns whether this node holds a replica of the session. Thread-safe. */
    boolean keeps(String session);

    /** Disables replication. */
    Copies NONE = new Copies() {
        @Override
        public boolean isOn() {
            return false;
        }

        @Override
        public boolean mayBeElsewhere() {
            return false;
        }

        @Override
        public ByteBuf word(ClientSession session) {
            throw new IllegalStateException("session replication is disabled");
        }

        @Override
        public void touched(ClientSession session) {}

        @Override
        public void whenKnown(ClientSession session, Runnable task) {
            task.run();
        }

        @Override
        public void whole(ClientSession session) {}

        @Override
        public void over(ClientSession session) {}

        @Override
        public void whenSafe(Endpoint endpoint, Runnable task) {
            task.run();
        }

        @Override
        public CompletionStage<SessionCopy> fetch(NodeId node, String session) {
            return CompletableFuture.failedFuture(new IllegalStateException("session replication is disabled"));
        }

        @Override
        public CompletionStage<Boolean> has(NodeId node, String session) {
            return CompletableFuture.completedFuture(false);
        }

        @Override
        public boolean keeps(String session) {
            return false;
        }
    };
}
