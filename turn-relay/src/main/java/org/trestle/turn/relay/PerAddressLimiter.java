package org.trestle.turn.relay;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.trestle.base.address.TransportAddress;

/**
 * Counts and limits a resource per client address. Only the first 64 bits of an IPv6 address count, because one
 * subscriber has the whole /64. Ports are ignored. An entry exists only while its count is positive. Thread-safe and
 * non-blocking.
 */
public final class PerAddressLimiter {
    private final int limit;
    private final ConcurrentMap<TransportAddress, Integer> counts = new ConcurrentHashMap<>();

    /** @param limit the limit per address, at least 1 */
    public PerAddressLimiter(int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("each address must be allowed at least 1, not " + limit);
        }
        this.limit = limit;
    }

    /** Increments the count of {@code client}. Returns false, and changes nothing, if it has reached the limit. */
    public boolean tryAcquire(TransportAddress client) {
        boolean[] acquired = new boolean[1];
        counts.compute(keyOf(client), (address, count) -> {
            int now = count == null ? 0 : count;
            acquired[0] = now < limit;
            return acquired[0] ? Integer.valueOf(now + 1) : count;
        });
        return acquired[0];
    }

    /** Reverses a successful {@link #tryAcquire}. */
    public void release(TransportAddress client) {
        counts.computeIfPresent(keyOf(client), (address, count) -> count == 1 ? null : count - 1);
    }

    /** Returns the number of addresses with a positive count. */
    public int addresses() {
        return counts.size();
    }

    static TransportAddress keyOf(TransportAddress client) {
        return new TransportAddress(client.high(), client.isIpv4() ? client.low() : 0, 0);
    }
}
