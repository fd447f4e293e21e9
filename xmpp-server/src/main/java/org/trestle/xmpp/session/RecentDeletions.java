package org.trestle.xmpp.session;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Remembers the latest account deletions, so that a stream which authenticated before a deletion cannot bind a resource
 * after it and live on as the next holder of the name. Thread-safe.
 */
final class RecentDeletions {
    static final int MAX_ACCOUNTS = 4096;

    private final ReentrantLock lock = new ReentrantLock();

    /** The number of each account's latest deletion, the oldest first. */
    private final Map<String, Long> numbers = new LinkedHashMap<>();

    private long latestForgotten;
    private volatile long count;

    /** Returns the number of deletions so far. */
    long count() {
        return count;
    }

    void add(String account) {
        lock.lock();
        try {
            long number = count + 1;
            numbers.remove(account);
            numbers.put(account, number);
            if (numbers.size() > MAX_ACCOUNTS) {
                Iterator<Long> oldest = numbers.values().iterator();
                latestForgotten = oldest.next();
                oldest.remove();
            }
            count = number;
        } finally {
            lock.unlock();
        }
    }

    /** Returns whether the account was deleted after {@link #count} returned {@code seen}; also true if that is no longer known. */
    boolean isDeletedSince(String account, long seen) {
        if (count == seen) {
            return false;
        }
        lock.lock();
        try {
            return numbers.getOrDefault(account, latestForgotten) > seen;
        } finally {
            lock.unlock();
        }
    }
}
