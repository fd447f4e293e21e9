package org.trestle.xmpp.endpoint;

import org.trestle.protocol.stanza.Stanza;

/** The replicas that this node holds as the standby for sessions of other nodes. The replication package implements it. */
public interface SessionReplicas {
    /** Returns whether this node has the session's replica, or is about to get it after a move. */
    boolean hasReplica(String session);

    /** Like {@link #hasReplica}, but also true for a new session that may be about to enable resumption. */
    boolean collectsMessages(String session);

    /**
     * Returns whether the session has moved to a node that has not replicated it to this one yet. Its stanzas from the log
     * must then be appended even if its previous object is still registered on this node.
     */
    boolean awaitsSnapshotAfterMove(String session);

    /**
     * Adds a stanza from the replicated log to this node's replica of a session. The node that hosts the session
     * delivers the same stanza to the client, unless that node has failed.
     *
     * @param copy whether other sessions also receive the stanza
     */
    void appendFromLog(String session, Stanza stanza, long logIndex, int indexInEntry, boolean copy);
}
