package org.trestle.base.budget;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits how many operations each key has in progress, to a fixed number. It suits operations whose total is limited by
 * a budget elsewhere; otherwise use {@link BudgetShares}. Thread-safe.
 */
public final class ConcurrencyLimiter {
    private final int maxPerKey;
    private final Map<String, Integer> inProgress = new ConcurrentHashMap<>();

    public ConcurrencyLimiter(int maxPerKey) {
        this.maxPerKey = maxPerKey;
    }

    /** Counts an operation. Returns false, and counts nothing, if the key is at its limit. */
    public boolean tryAcquire(String key) {
        boolean admitted = inProgress.merge(key, 1, Integer::sum) <= maxPerKey;
        if (!admitted) {
            release(key);
        }
        return admitted;
    }

    /** Counts an operation that cannot be refused. */
    public void acquire(String key) {
        inProgress.merge(key, 1, Integer::sum);
    }

    public boolean admits(String key) {
        return inProgress.getOrDefault(key, 0) < maxPerKey;
    }

    public void release(String key) {
        inProgress.computeIfPresent(key, (same, count) -> count == 1 ? null : count - 1);
    }
}
