package org.trestle.turn.relay;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.trestle.turn.stun.TransportAddress;

/**
 * Counts and limits a resource per client address. Only the first 64 bits of an IPv6 address count, because one
 * subscriber has the whole /64. Ports are ignored. An entry exists only while its count is positive. Thread-safe and
 * non-blocking.
 */
public final class AddressCounts {
    private final int most;
    private final ConcurrentMap<TransportAddress, Integer> counts = new ConcurrentHashMap<>();

    /** @param most the limit per address, at least 1 */
    public AddressCounts(int most) {
        if (most < 1) {
            throw new IllegalArgumentException("each address must be allowed at least 1, not " + most);
        }
        this.most = most;
    }

    /** Increments the count of {@code client}. Returns false, and changes nothing, if it has reached the limit. */
    public boolean take(TransportAddress client) {
        boolean[] taken = new boolean[1];
        counts.compute(counted(client), (address, count) -> {
            int now = count == null ? 0 : count;
            taken[0] = now < most;
            return taken[0] ? Integer.valueOf(now + 1) : count;
        });
        return taken[0];
    }

    /** Reverses a successful {@link #take}. */
    public void giveBack(TransportAddress client) {
        counts.computeIfPresent(counted(client), (address, count) -> count == 1 ? null : count - 1);
    }

    /** Returns the current count of {@code client}. */
    public int of(TransportAddress client) {
        return counts.getOrDefault(counted(client), 0);
    }

    /** Returns the number of addresses with a positive count. */
    public int addresses() {
        return counts.size();
    }

    public int most() {
        return most;
    }

    private static TransportAddress counted(TransportAddress client) {
        return new TransportAddress(client.high(), client.isIpv4() ? client.low() : 0, 0);
    }
}
