package org.trestle.xmpp.session;

import org.trestle.cluster.budget.NodeMemory;

/**
 * How many client sessions a node admits.
 *
 * @param sessions sessions of this node, whether connected or waiting to be resumed
 * @param anonymousPerAddress anonymous and guest sessions of one IPv4 address or IPv6 /64 network
 * @param concurrentClaims bindings and resumptions that may wait for the replicated log before new bindings queue
 */
public record SessionCapacity(int sessions, int anonymousPerAddress, int concurrentClaims) {
    /** The heap of an idle session with its connection, without its queues and its entry in the replicated state. */
    private static final int HEAP_BYTES_PER_SESSION = 6 << 10;

    /** The memory outside the heap that the TLS engine of an idle connection uses. */
    private static final int DIRECT_BYTES_PER_SESSION = 10 << 10;

    public static final SessionCapacity DEFAULT = ofThisNode(1000);

    public SessionCapacity {
        if (sessions < 1 || anonymousPerAddress < 1 || concurrentClaims < 1) {
            throw new IllegalArgumentException("the capacity for sessions must be at least 1");
        }
    }

    /** Derives the capacity from the memory of this JVM. One address never gets more than a quarter of it. */
    public static SessionCapacity ofThisNode(int anonymousPerAddress) {
        int sessions = (int) Math.min(
                NodeMemory.heapPercent(10) / HEAP_BYTES_PER_SESSION,
                NodeMemory.directPercent(25) / DIRECT_BYTES_PER_SESSION);
        return new SessionCapacity(sessions, Math.min(anonymousPerAddress, sessions / 4), 256);
    }
}
