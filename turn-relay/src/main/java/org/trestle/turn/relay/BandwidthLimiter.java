package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;

/** A bandwidth limit with an independent token bucket for each direction. */
public record BandwidthLimiter(TokenBucket toPeers, TokenBucket toClients) {

    /** Creates a limit, or returns null for 0, which means unlimited. */
    public static @Nullable BandwidthLimiter of(long bytesPerSecond) {
        return bytesPerSecond == 0
                ? null
                : new BandwidthLimiter(new TokenBucket(bytesPerSecond), new TokenBucket(bytesPerSecond));
    }

    boolean tryAcquire(boolean toPeer, long bytes, long nowNanos) {
        return (toPeer ? toPeers : toClients).tryAcquire(bytes, nowNanos);
    }
}
