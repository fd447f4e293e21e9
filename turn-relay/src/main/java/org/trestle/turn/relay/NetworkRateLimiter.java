package org.trestle.turn.relay;

import java.util.Arrays;
import org.trestle.base.address.TransportAddress;

/**
 * Limits the rate of events per source network (/24 for IPv4, /48 for IPv6). Source addresses may be spoofed, so the
 * table has a fixed size that no sender can increase. Networks that hash to the same row share one rate. Confined to
 * one event loop.
 */
public final class NetworkRateLimiter {
    private static final int ROW_BITS = 12;
    private static final long SECOND = 1_000_000_000L;

    private final long nanosEach;
    private final long burstNanos;
    private final long secret;
    private final long[] paidUntil = new long[1 << ROW_BITS];

    /**
     * @param perSecond the events allowed per second and network, at least 1
     * @param burstNanos the maximum burst, expressed as a duration: a burst may contain as many events as the rate
     *     allows in this time
     * @param secret the hash seed, which prevents attackers from choosing networks that collide
     */
    public NetworkRateLimiter(int perSecond, long burstNanos, long secret, long nowNanos) {
        nanosEach = SECOND / perSecond;
        this.burstNanos = burstNanos;
        this.secret = secret | 1;
        Arrays.fill(paidUntil, nowNanos);
    }

    /** Returns whether the network of {@code client} is within its rate, and counts the event if so. */
    public boolean allows(TransportAddress client, long nowNanos) {
        int row = row(client.isIpv4() ? client.low() >>> 8 : client.high() >>> 16);
        long ahead = Math.max(paidUntil[row] - nowNanos, 0);
        if (ahead > burstNanos) {
            return false;
        }
        paidUntil[row] = nowNanos + ahead + nanosEach;
        return true;
    }

    private int row(long network) {
        long mixed = (network ^ secret) * 0x9e3779b97f4a7c15L;
        return (int) (((mixed ^ (mixed >>> 32)) * secret) >>> (Long.SIZE - ROW_BITS));
    }
}
