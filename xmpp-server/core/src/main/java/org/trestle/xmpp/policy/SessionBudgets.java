package org.trestle.xmpp.policy;

import org.trestle.base.budget.LimitedResource;
import org.trestle.cluster.api.StateBudgets;

/** The budgets of client sessions and of stanza routing. */
public final class SessionBudgets {
    private static final String SLOW_CLIENTS =
            "look for clients that flood others or do not read with \"xmpp sessions\", or " + LimitedResource.MORE_HEAP;

    public static final LimitedResource SESSION_MEMORY = LimitedResource.bytes(
                    "session-memory", "the queues and state of sessions", SLOW_CLIENTS)
            .withHeap(17, 8);
    public static final LimitedResource SESSION_OUTPUT =
            LimitedResource.bytes("session-output", "output that clients have not read", SLOW_CLIENTS);
    public static final LimitedResource SESSION_REPLICAS = LimitedResource.bytes(
                    "session-replicas", "the replicas of sessions", LimitedResource.MORE_HEAP)
            .withHeap(9, 5);
    public static final LimitedResource ROUTING_QUEUES = LimitedResource.bytes(
                    "routing-queues",
                    "stanzas that await delivery or a failover",
                    "connect missing call bridges, or " + LimitedResource.MORE_HEAP)
            .withHeap(5, 3);
    public static final LimitedResource PRESENCE_TRACKING = LimitedResource.bytes(
                    "presence-tracking", "tracking which sessions have seen whose presence", LimitedResource.MORE_HEAP)
            .withHeap(3, 3);
    public static final LimitedResource CALL_PLACEMENTS = LimitedResource.count(
                    "call-placements",
                    "calls that this node has placed in pools",
                    "look for clients that join many calls with \"xmpp sessions\", or " + LimitedResource.MORE_HEAP)
            .setBy(StateBudgets.SETTING);
    public static final LimitedResource SESSIONS = LimitedResource.count(
                    "sessions",
                    "client sessions",
                    "spread the clients over more nodes, or " + LimitedResource.MORE_HEAP)
            .withHeap(plan -> plan.share(36, 22) + plan.extraSessionBytes());

    private SessionBudgets() {}
}
