package org.trestle.store.replica;

import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the bytes that each account has written through this node during the current day (UTC). To bound its memory,
 * it forgets the half of the accounts with the lowest usage when it is full. Thread-safe.
 */
final class DailyUsageTracker {
    static final int MAX_ACCOUNTS = 16_384;

    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

    private final Map<String, AtomicLong> usage = new ConcurrentHashMap<>();
    private volatile long day;

    long used(String account, long nowMillis) {
        startDay(nowMillis);
        AtomicLong used = usage.get(account);
        return used == null ? 0 : used.get();
    }

    void add(String account, long bytes, long nowMillis) {
        startDay(nowMillis);
        AtomicLong used = usage.get(account);
        if (used == null) {
            if (usage.size() >= MAX_ACCOUNTS) {
                evictLowerHalf();
            }
            used = usage.computeIfAbsent(account, absent -> new AtomicLong());
        }
        used.addAndGet(bytes);
    }

    private void startDay(long nowMillis) {
        long today = nowMillis / DAY_MILLIS;
        if (today != day) {
            day = today;
            usage.clear();
        }
    }

    private void evictLowerHalf() {
        long[] amounts = usage.values().stream().mapToLong(AtomicLong::get).toArray();
        // Another thread may have made room already.
        if (amounts.length >= MAX_ACCOUNTS) {
            Arrays.sort(amounts);
            long median = amounts[amounts.length / 2];
            usage.values().removeIf(used -> used.get() <= median);
        }
    }
}
