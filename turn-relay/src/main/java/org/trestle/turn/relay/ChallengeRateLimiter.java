package org.trestle.turn.relay;

import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;

/**
 * Limits the rate of responses to unauthenticated UDP requests per source network, so that requests with a spoofed
 * source cannot flood that network. Loopback is exempt because remote senders cannot use its addresses.
 */
final class ChallengeRateLimiter {
    private final @Nullable NetworkRateLimiter rate;

    /** @param perSecond 0 for no limit */
    ChallengeRateLimiter(int perSecond, long nowNanos, SecureRandom random) {
        rate = perSecond <= 0
                ? null
                : new NetworkRateLimiter(perSecond, TimeUnit.SECONDS.toNanos(1), random.nextLong(), nowNanos);
    }

    /** Returns whether the request from {@code client} may be answered, and counts it if so. */
    boolean allows(FiveTuple client, long nowNanos) {
        return rate == null
                || client.transport().isConnected()
                || isLoopback(client.client())
                || rate.allows(client.client(), nowNanos);
    }

    private static boolean isLoopback(TransportAddress from) {
        return from.isIpv4() ? (from.low() >>> 24 & 0xff) == 127 : from.high() == 0 && from.low() == 1;
    }
}
