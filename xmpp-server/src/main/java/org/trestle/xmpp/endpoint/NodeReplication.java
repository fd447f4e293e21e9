package org.trestle.xmpp.endpoint;

/** The state of this node's replication, as far as it concerns every kind of endpoint. */
public interface NodeReplication {
    /** Returns whether this node currently has a standby. Thread-safe. */
    boolean hasStandby();

    /**
     * Returns whether another node may have taken over this node's sessions, because this node was isolated or paused
     * for longer than its lease. This can be true before the node has fenced itself. Thread-safe.
     */
    boolean mayHaveFailedOver();

    /**
     * Returns whether clients may send stanzas again after a failover, so that stanzas need sequence numbers. This remains true while a node
     * is temporarily without a standby, because the node keeps its own sessions when it is fenced. Thread-safe.
     */
    boolean supportsFailover();

    /**
     * Runs {@code task} on the endpoint's event loop once the other nodes have acknowledged everything that this node
     * has sent so far, so that a crash of this node can no longer lose it.
     */
    void whenSafe(Endpoint endpoint, Runnable task);
}
