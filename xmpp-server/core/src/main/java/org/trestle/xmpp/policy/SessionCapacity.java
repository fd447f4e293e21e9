package org.trestle.xmpp.policy;

import org.trestle.base.budget.NodeMemory;

/**
 * How many client sessions a node admits.
 *
 * @param sessions the maximum number of sessions on this node, whether connected or waiting to be resumed
 * @param anonymousPerAddress the maximum number of anonymous and guest sessions per IPv4 address or IPv6 /64 network
 * @param concurrentClaims how many resource bindings and resumptions may await their commit at the same time; further
 *     bindings are queued
 */
public record SessionCapacity(int sessions, int anonymousPerAddress, int concurrentClaims) {
    /**
     * The heap that one resumable session with TLS occupies (8 KiB as measured), plus an allowance for the queued
     * stanzas that are not charged to any memory budget.
     */
    private static final int HEAP_BYTES_PER_SESSION = 10 << 10;

    /** The memory outside the heap that the TLS engine of an idle connection uses. */
    private static final int DIRECT_BYTES_PER_SESSION = 10 << 10;

    public static final SessionCapacity DEFAULT = ofThisNode(3000);

    public SessionCapacity {
        if (sessions < 1 || anonymousPerAddress < 1 || concurrentClaims < 1) {
            throw new IllegalArgumentException("the capacity for sessions must be at least 1");
        }
    }

    /**
     * Derives the session capacity from the memory of this JVM. {@code anonymousPerAddress} is capped at a quarter of
     * that capacity.
     */
    public static SessionCapacity ofThisNode(int anonymousPerAddress) {
        long heap = SessionBudgets.SESSIONS.heapBytes();
        int sessions =
                (int) Math.min(heap / HEAP_BYTES_PER_SESSION, NodeMemory.directPercent(25) / DIRECT_BYTES_PER_SESSION);
        return new SessionCapacity(sessions, Math.min(anonymousPerAddress, sessions / 4), 256);
    }
}
