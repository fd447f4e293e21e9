package org.trestle.xmpp.session;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Remembers the latest account deletions, so that a stream that authenticated before its account was deleted cannot
 * bind a resource afterwards. Such a session would otherwise gain access to a new account with the same name.
 * Thread-safe.
 */
final class RecentAccountDeletions {
    static final int MAX_ACCOUNTS = 4096;

    private final ReentrantLock lock = new ReentrantLock();

    /** Maps each account to the serial number of its latest deletion, in order from oldest to newest. */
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

    /**
     * Returns whether the account was deleted after the moment at which {@link #count} returned {@code seen}. Also
     * returns true if deletions from that period have already been forgotten.
     */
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
