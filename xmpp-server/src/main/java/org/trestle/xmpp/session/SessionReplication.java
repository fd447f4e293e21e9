package org.trestle.xmpp.session;

import io.netty.buffer.ByteBuf;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.NodeId;
import org.trestle.xmpp.endpoint.NodeReplication;

/**
 * Replicates this node's sessions to its standby, so that they survive this node, and fetches the replicas of sessions
 * that migrate here.
 */
public interface SessionReplication extends NodeReplication {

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
     * Fetches the state of a session from the node that hosted it, or held its replica, before it moved here. Must be
     * called while the log entry of that move is being applied.
     */
    CompletionStage<SessionReplica> fetch(NodeId node, String session);

    /** Asks a node whether it hosts the session. Fails if the node does not answer. */
    CompletionStage<Boolean> hostsSession(NodeId node, String session);

    /** Returns whether this node holds a replica of the session. Thread-safe. */
    boolean hasReplica(String session);
}
