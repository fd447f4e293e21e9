package org.trestle.xmpp.policy;

import org.trestle.base.budget.NodeMemory;

/**
 * The node-wide memory limits of sessions and routing, in bytes.
 *
 * @param sessions heap for the stanzas and the state that sessions and components hold
 * @param output direct memory for output that peers have not read
 * @param replicas heap for the replicas of other nodes' sessions
 * @param routing heap for stanzas between their sender and the event loop of their recipient
 * @param presence heap for the record of which recipient has seen which sender's presence
 */
public record MemoryLimits(long sessions, long output, long replicas, long routing, long presence) {
    /** The default limits, which are derived from this JVM's heap and direct memory. */
    public static final MemoryLimits DEFAULT = new MemoryLimits(
            SessionBudgets.SESSION_MEMORY.heapBytes(),
            SessionBudgets.SESSION_OUTPUT.configuredOr(NodeMemory.directPercent(18)),
            SessionBudgets.SESSION_REPLICAS.heapBytes(),
            SessionBudgets.ROUTING_QUEUES.heapBytes(),
            SessionBudgets.PRESENCE_TRACKING.heapBytes());

    /**
     * The largest stanza queue that is considered normal for a healthy peer, in bytes. Part of each memory budget is
     * reserved for high-priority peers, but any peer may use that part while its queue is at most this size.
     */
    public static final int SMALL_BACKLOG_BYTES = 64 * 1024;
}
