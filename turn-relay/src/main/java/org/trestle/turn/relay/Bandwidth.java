package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;

/** A bandwidth limit with an independent token bucket for each direction. */
public record Bandwidth(TokenBucket toPeers, TokenBucket toClients) {

    /** Creates a limit, or returns null for 0, which means unlimited. */
    public static @Nullable Bandwidth of(long bytesPerSecond) {
        return bytesPerSecond == 0
                ? null
                : new Bandwidth(new TokenBucket(bytesPerSecond), new TokenBucket(bytesPerSecond));
    }

    boolean take(boolean toPeer, long bytes, long nowNanos) {
        return (toPeer ? toPeers : toClients).take(bytes, nowNanos);
    }
}
