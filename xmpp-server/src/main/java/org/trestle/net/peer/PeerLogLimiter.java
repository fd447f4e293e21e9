package org.trestle.net.peer;

import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.trestle.auth.attempts.IpRateLimitKey;

/**
 * Rate limits a log message that peers can trigger. Each minute, it allows one line per address, for at most
 * {@link #MAX_ADDRESSES_PER_INTERVAL} addresses. Thread-safe.
 */
public final class PeerLogLimiter {
    static final Duration INTERVAL = Duration.ofMinutes(1);
    static final int MAX_ADDRESSES_PER_INTERVAL = 20;

    private final LongSupplier nanos;

    /** When each address was logged, oldest first. */
    private final Map<String, Long> logged = new LinkedHashMap<>();

    public PeerLogLimiter() {
        this(System::nanoTime);
    }

    PeerLogLimiter(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Returns whether a line about this peer may be logged now, and if so, counts it. */
    public boolean allows(ConnectionPeer peer) {
        String address = IpRateLimitKey.of(peer.client());
        synchronized (logged) {
            long now = nanos.getAsLong();
            Iterator<Long> oldest = logged.values().iterator();
            while (oldest.hasNext() && now - oldest.next() >= INTERVAL.toNanos()) {
                oldest.remove();
            }
            return logged.size() < MAX_ADDRESSES_PER_INTERVAL && logged.putIfAbsent(address, now) == null;
        }
    }
}
