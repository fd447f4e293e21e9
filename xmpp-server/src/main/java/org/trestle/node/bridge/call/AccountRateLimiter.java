package org.trestle.node.bridge.call;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.trestle.xmpp.jid.Jid;

/** The rate limits per account. Confined to the bridge's event loop. */
final class AccountRateLimiter {
    private static final int MAX_TRACKED_ACCOUNTS = 20_000;

    /**
     * The rate limits that apply to each account. Each is a token bucket, defined by its burst size and the interval at
     * which one token is added.
     */
    enum Limit {
        /**
         * The limit for all stanzas. Its burst size is large enough for the ICE candidates of a full call with several
         * TURN relays.
         */
        STANZAS(1000, Duration.ofMillis(20)),
        /** Stanzas that the bridge copies to every participant: presence, chat and moderation. */
        BROADCASTS(40, Duration.ofMillis(500)),
        /**
         * The limit for invalid input: rejected admission tickets, display names and SDP. While it is exhausted, all of
         * the sender's requests are refused.
         */
        INVALID(10, Duration.ofSeconds(6));

        final int burst;
        private final long intervalNanos;

        Limit(int burst, Duration interval) {
            this.burst = burst;
            this.intervalNanos = interval.toNanos();
        }
    }

    private record Key(String account, Limit limit) {}

    private final LongSupplier nanoTime;

    /** The time at which each sender's token bucket will be full again. The least recently used entry is first. */
    private final Map<Key, Long> fullAt = new LinkedHashMap<>(16, 0.75f, true);

    AccountRateLimiter(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    boolean isExhausted(Jid sender, Limit limit) {
        long now = nanoTime.getAsLong();
        return fullAt.getOrDefault(key(sender, limit), now) - now > (limit.burst - 1) * limit.intervalNanos;
    }

    /** Counts a stanza, unless the limit is exhausted. */
    boolean tryAcquire(Jid sender, Limit limit) {
        return tryAcquire(sender, limit, 1);
    }

    /**
     * Takes {@code weight} tokens from the sender's token bucket for this limit. Returns false, and takes nothing, if
     * the bucket is empty.
     */
    boolean tryAcquire(Jid sender, Limit limit, int weight) {
        if (isExhausted(sender, limit)) {
            return false;
        }
        long now = nanoTime.getAsLong();
        Key key = key(sender, limit);
        fullAt.put(key, now + Math.max(0, fullAt.getOrDefault(key, now) - now) + weight * limit.intervalNanos);
        if (fullAt.size() > MAX_TRACKED_ACCOUNTS) {
            fullAt.remove(fullAt.keySet().iterator().next());
        }
        return true;
    }

    private static Key key(Jid sender, Limit limit) {
        return new Key(sender.bare().toString(), limit);
    }
}
