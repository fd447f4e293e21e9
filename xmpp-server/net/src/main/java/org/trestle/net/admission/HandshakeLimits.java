package org.trestle.net.admission;

import java.time.Duration;
import org.trestle.base.budget.NodeMemory;

/**
 * The limits on concurrent logins that a {@link ConcurrentHandshakeLimiter} enforces.
 *
 * @param slots the number of logins that may be in progress at once
 * @param perTurn the number of logins that may start per event loop iteration, so that established connections are
 *     served in between
 * @param queued the number of logins of each priority class ({@link HandshakePriority}) that may wait to start
 * @param pending the number of connections that may be open without a session
 */
public record HandshakeLimits(int slots, int perTurn, int queued, int pending) {
    /** How long a login may wait in the queue for permission to start. After that, it is refused. */
    static final Duration MAX_WAIT = Duration.ofSeconds(2);

    /** The heap that a connection uses during its handshake, without partly received input. */
    private static final int HEAP_BYTES_PER_CONNECTION = 10 << 10;

    /** The memory outside the heap that the TLS engine uses during a handshake. */
    private static final int DIRECT_BYTES_PER_CONNECTION = 32 << 10;

    public HandshakeLimits {
        if (slots < 1 || perTurn < 1 || queued < 0 || pending < 1) {
            throw new IllegalArgumentException("handshake limits must be positive");
        }
    }

    /** Returns how many logins a node admits at once when its {@link SlowStart} begins, which is 64 per processor. */
    int initialLogins() {
        return 16 * perTurn;
    }

    /** Derives the limits from the processors and the memory of this JVM. */
    public static HandshakeLimits ofThisNode() {
        int processors = Math.max(2, Runtime.getRuntime().availableProcessors());
        int pending = (int) Math.min(
                50_000,
                Math.min(
                        PendingConnections.PENDING_CONNECTIONS.heapBytes() / HEAP_BYTES_PER_CONNECTION,
                        NodeMemory.directPercent(12) / DIRECT_BYTES_PER_CONNECTION));
        // Half of the budget is for logins in progress, and half for those that wait.
        long budget = ConcurrentHandshakeLimiter.HANDSHAKES.configuredOr(2L * Math.min(256 * processors, pending / 4));
        int half = (int) Math.min(budget / 2, pending);
        return new HandshakeLimits(half, 4 * processors, half, pending);
    }
}
