package org.trestle.net.peer;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.RateLimit;

/**
 * Rate limits a log message that peers can trigger. Each minute, it allows one line per address, for at most
 * {@link #MAX_ADDRESSES_PER_INTERVAL} addresses. Thread-safe.
 */
public final class PeerLogLimiter {
    public static final LimitedRate PEER_LOG_LINES = new LimitedRate(
                    "peer-log-lines",
                    new RateLimit(1, Duration.ofMinutes(1)),
                    "Log lines of one kind about one network. Each listener writes 20 times as many about all networks.",
                    "The line is omitted.")
            .withoutAlarm();

    static final int MAX_ADDRESSES_PER_INTERVAL = 20;
    private static final int MAX_TRACKED_ADDRESSES = 256;

    private final KeyedRateLimiter lines;

    public PeerLogLimiter() {
        this(System::nanoTime);
    }

    PeerLogLimiter(LongSupplier nanos) {
        lines = new KeyedRateLimiter(PEER_LOG_LINES, PEER_LOG_LINES.limit(), MAX_TRACKED_ADDRESSES, nanos)
                .withClassTotal(PEER_LOG_LINES.limit().times(MAX_ADDRESSES_PER_INTERVAL));
    }

    /** Returns whether a line about this peer may be logged now, and if so, counts it. */
    public boolean allows(ConnectionPeer peer) {
        return lines.tryAcquire(Principal.unauthenticated(peer.network()), 1);
    }
}
