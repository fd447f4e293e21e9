package org.trestle.base.budget;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits a rate for each key or {@link Principal}, with one token bucket per key. A bucket is stored as the time at
 * which it will be full again. Thread-safe; charging a known key takes no lock and allocates nothing.
 *
 * <p>To limit failures, {@linkplain #reserve reserve} before the work and refund on success. Counting afterwards would
 * let any number of parallel attempts pass.
 *
 * <p>The number of keys is bounded. A full table forgets the half of the keys with the lowest usage, so a peer cannot
 * clear its own record by presenting many other keys.
 */
public final class KeyedRateLimiter {
    private static final int MAX_KEYS = 50_000;
    private static final long HEAP_BYTES_PER_KEY = 64 << 10;

    /** Bounds a bucket's debt, so that sums of times cannot overflow. */
    private static final long MAX_DEBT_NANOS = Long.MAX_VALUE / 4;

    private final @Nullable LimitedRate declaration;
    private final RateLimit limit;
    private final long periodNanos;
    private final double nanosPerUnit;
    private final int maxKeys;
    private final LongSupplier nanoTime;
    private final @Nullable KeyedRateLimiter classTotals;
    private final Map<String, AtomicLong> fullAt = new ConcurrentHashMap<>();
    private final AtomicBoolean evicting = new AtomicBoolean();
    private final LongAdder evicted = new LongAdder();

    /** Units that were taken before the work for which they pay. */
    public static final class Reservation {
        private final AtomicBoolean refunded = new AtomicBoolean();
        private final Runnable refund;

        Reservation(Runnable refund) {
            this.refund = refund;
        }

        /** Returns the units, because the work turned out not to count. Further calls have no effect. */
        public void refund() {
            if (refunded.compareAndSet(false, true)) {
                refund.run();
            }
        }
    }

    /** Creates a limiter with the declared limit. {@code nanoTime} is a monotonic clock like {@link System#nanoTime}. */
    public KeyedRateLimiter(LimitedRate rate, LongSupplier nanoTime) {
        this(rate, rate.limit(), nanoTime);
    }

    /** Creates a limiter whose refusals count for {@code rate}, with a limit that is derived from it or set elsewhere. */
    public KeyedRateLimiter(LimitedRate rate, RateLimit limit, LongSupplier nanoTime) {
        this(rate, limit, MAX_KEYS, nanoTime);
    }

    public KeyedRateLimiter(LimitedRate rate, RateLimit limit, int maxKeys, LongSupplier nanoTime) {
        this(rate, limit, maxKeys, nanoTime, null);
    }

    /** Creates a limiter whose caller reports the refusals. */
    public KeyedRateLimiter(RateLimit limit, LongSupplier nanoTime) {
        this(limit, MAX_KEYS, nanoTime);
    }

    /** Creates a limiter that tracks at most {@code maxKeys} keys, or fewer if the heap is small. */
    public KeyedRateLimiter(RateLimit limit, int maxKeys, LongSupplier nanoTime) {
        this(null, limit, maxKeys, nanoTime, null);
    }

    private KeyedRateLimiter(
            @Nullable LimitedRate declaration,
            RateLimit limit,
            int maxKeys,
            LongSupplier nanoTime,
            @Nullable KeyedRateLimiter classTotals) {
        this.declaration = declaration;
        this.limit = limit;
        this.periodNanos = limit.period().toNanos();
        this.nanosPerUnit = (double) periodNanos / limit.burst();
        this.maxKeys = (int) Math.max(2, Math.min(maxKeys, NodeMemory.heapPercent(100) / HEAP_BYTES_PER_KEY));
        this.nanoTime = nanoTime;
        this.classTotals = classTotals;
    }

    /**
     * Returns a new limiter with the same limit per principal, in which each class {@linkplain
     * PrincipalClass#hasFreeIdentities with free identities} also has this total. As the total runs out, the largest
     * consumers are refused first: a principal is refused once it has used more than remains of the total.
     */
    public KeyedRateLimiter withClassTotal(RateLimit total) {
        return new KeyedRateLimiter(
                declaration,
                limit,
                maxKeys,
                nanoTime,
                new KeyedRateLimiter(declaration, total, MAX_KEYS, nanoTime, null));
    }

    public RateLimit limit() {
        return limit;
    }

    /** Returns how many keys this limiter tracks at most. */
    public int maxKeys() {
        return maxKeys;
    }

    // The methods below charge a principal: each of its payers, and the total of its class.

    /** Takes {@code amount} units. Returns false, and takes nothing, if any of the principal's buckets has too few. */
    public boolean tryAcquire(Principal principal, long amount) {
        if (exceedsShareOfTotal(principal)) {
            recordRefusal();
            return false;
        }
        List<String> payers = principal.payers();
        int charged = 0;
        while (charged < payers.size() && tryAcquire(payers.get(charged), amount)) {
            charged++;
        }
        KeyedRateLimiter totals = totalsOf(principal);
        if (charged == payers.size()
                && (totals == null || totals.tryAcquire(principal.type().name(), amount))) {
            return true;
        }
        while (charged > 0) {
            refund(payers.get(--charged), amount);
        }
        return false;
    }

    /** Takes units for work that has been done. The buckets may go into debt; see {@link #delayNanos(Principal)}. */
    public void charge(Principal principal, long amount) {
        List<String> payers = principal.payers();
        for (int i = 0; i < payers.size(); i++) {
            charge(payers.get(i), amount);
        }
        KeyedRateLimiter totals = totalsOf(principal);
        if (totals != null) {
            totals.charge(principal.type().name(), amount);
        }
    }

    /** Returns how long it takes until none of the principal's buckets is in debt, or 0 if none is. */
    public long delayNanos(Principal principal) {
        KeyedRateLimiter totals = totalsOf(principal);
        long delay = totals == null ? 0 : totals.delayNanos(principal.type().name());
        List<String> payers = principal.payers();
        for (int i = 0; i < payers.size(); i++) {
            delay = Math.max(delay, delayNanos(payers.get(i)));
        }
        return delay;
    }

    /** Returns whether work that is {@linkplain #charge(Principal, long) charged afterwards} must be refused. */
    public boolean isExhausted(Principal principal) {
        return delayNanos(principal) > 0 || exceedsShareOfTotal(principal);
    }

    private boolean exceedsShareOfTotal(Principal principal) {
        KeyedRateLimiter totals = totalsOf(principal);
        if (totals == null) {
            return false;
        }
        double remaining =
                totals.limit.burst() - totals.usedNanos(principal.type().name()) / totals.nanosPerUnit;
        List<String> payers = principal.payers();
        for (int i = 0; i < payers.size(); i++) {
            if (usedNanos(payers.get(i)) / nanosPerUnit > remaining) {
                return true;
            }
        }
        return false;
    }

    private @Nullable KeyedRateLimiter totalsOf(Principal principal) {
        return principal.type().hasFreeIdentities() ? classTotals : null;
    }

    // The methods below charge a single key.

    public boolean tryAcquire(String key) {
        return tryAcquire(key, 1);
    }

    /** Takes {@code amount} units. Returns false, and takes nothing, if the key's bucket has too few. */
    public boolean tryAcquire(String key, long amount) {
        boolean admitted = add(key, amount, periodNanos);
        if (!admitted) {
            recordRefusal();
        }
        return admitted;
    }

    private void recordRefusal() {
        if (declaration != null) {
            declaration.recordRefusal();
        }
    }

    /** Takes one unit until the reservation is refunded. Returns null if the limit is reached. */
    public @Nullable Reservation reserve(String key) {
        return tryAcquire(key, 1) ? new Reservation(() -> refund(key, 1)) : null;
    }

    /** Takes units for work that has been done. The bucket may go into debt; see {@link #delayNanos(String)}. */
    public void charge(String key, long amount) {
        add(key, amount, MAX_DEBT_NANOS);
    }

    public void refund(String key, long amount) {
        charge(key, -amount);
    }

    /** Returns whether {@link #tryAcquire} would succeed, without taking anything. */
    public boolean admits(String key, long amount) {
        return usedNanos(key) + nanos(amount) <= periodNanos;
    }

    /** Returns how long it takes until the key's bucket is out of debt, or 0 if it is not in debt. */
    public long delayNanos(String key) {
        return Math.max(0, usedNanos(key) - periodNanos);
    }

    /** Refills the key's bucket. */
    public void clear(String key) {
        fullAt.remove(Principal.boundedKey(key));
    }

    /** Returns the number of keys that were forgotten before their buckets were full, because there were too many. */
    public long evicted() {
        return evicted.sum();
    }

    private long usedNanos(String key) {
        AtomicLong bucket = fullAt.get(Principal.boundedKey(key));
        return bucket == null ? 0 : Math.max(0, bucket.get() - nanoTime.getAsLong());
    }

    /** Rounds toward zero, so that a full burst always fits. */
    private long nanos(long amount) {
        return (long) Math.min((double) MAX_DEBT_NANOS, amount * nanosPerUnit);
    }

    private boolean add(String name, long amount, long maxUsedNanos) {
        String key = Principal.boundedKey(name);
        long now = nanoTime.getAsLong();
        long cost = nanos(amount);
        AtomicLong bucket = fullAt.get(key);
        if (bucket == null) {
            if (cost <= 0 || cost > maxUsedNanos) {
                return cost <= 0;
            }
            bucket = newBucket(key, now);
        }
        while (true) {
            long before = bucket.get();
            long used = Math.max(0, before - now) + cost;
            if (used > maxUsedNanos) {
                return false;
            }
            if (bucket.compareAndSet(before, now + used)) {
                return true;
            }
        }
    }

    private AtomicLong newBucket(String key, long now) {
        if (fullAt.size() >= maxKeys && evicting.compareAndSet(false, true)) {
            try {
                evictLowerHalf(now);
            } finally {
                evicting.set(false);
            }
        }
        return fullAt.computeIfAbsent(key, absent -> new AtomicLong(now));
    }

    private void evictLowerHalf(long now) {
        long[] used =
                fullAt.values().stream().mapToLong(bucket -> bucket.get() - now).toArray();
        if (used.length < 2) {
            return;
        }
        Arrays.sort(used);
        long median = Math.max(0, used[used.length / 2 - 1]);
        fullAt.values().removeIf(bucket -> {
            long remaining = bucket.get() - now;
            if (remaining > 0 && remaining <= median) {
                evicted.increment();
            }
            return remaining <= median;
        });
    }
}
