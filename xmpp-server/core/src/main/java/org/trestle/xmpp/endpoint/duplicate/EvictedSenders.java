package org.trestle.xmpp.endpoint.duplicate;

import java.util.Arrays;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/**
 * The highest numbers of the senders that a {@link DuplicateFilter} has evicted, by a hash of their names. A stanza up to that
 * number may be a duplicate. An entry takes a tenth of the memory of a tracked sender.
 */
final class EvictedSenders {
    static final int MAX_SENDERS = 32_768;

    /** How long after its first copy a stanza is expected to be resent. */
    static final int RESEND_WINDOW_SECONDS = 600;

    private static final long[] NO_HASHES = {};
    private static final int[] NO_NUMBERS = {};

    private long[] hashes = NO_HASHES;
    private int[] numbers = NO_NUMBERS;

    /** The value of {@link #now} until which each sender may resend. It is 0 for an entry from another node. */
    private int[] deadlines = NO_NUMBERS;

    private int size;

    /** The seconds since {@link #startNanos}, counted from 1. It stays 0 in a replica, which is never asked. */
    private int now;

    private long startNanos;
    private int lastDiscardedDeadline;

    /** Returns the 64-bit FNV-1a hash, which is the same on all nodes. */
    static long hashOf(String sender) {
        long hash = 0xcbf29ce484222325L;
        for (int i = 0; i < sender.length(); i++) {
            hash = (hash ^ sender.charAt(i)) * 0x100000001b3L;
        }
        return hash;
    }

    /** Adds an entry. If there is no room, the oldest quarter is discarded. */
    void add(long hash, int highest) {
        if (size == MAX_SENDERS) {
            lastDiscardedDeadline = deadlines[size / 4 - 1];
            removeRange(0, size / 4);
        } else if (size == hashes.length) {
            hashes = Arrays.copyOf(hashes, Math.max(16, 2 * size));
            numbers = Arrays.copyOf(numbers, hashes.length);
            deadlines = Arrays.copyOf(deadlines, hashes.length);
        }
        hashes[size] = hash;
        deadlines[size] = now == 0 ? 0 : now + RESEND_WINDOW_SECONDS;
        numbers[size++] = highest;
    }

    /** Advances the time, and returns whether a discarded sender may still resend a stanza. */
    boolean hasDiscardedRecentSender(long nanos) {
        startNanos = now == 0 ? nanos : startNanos;
        now = 1 + (int) TimeUnit.NANOSECONDS.toSeconds(nanos - startNanos);
        return now < lastDiscardedDeadline;
    }

    /** Removes a sender's entry, and returns its highest number. */
    OptionalInt remove(String sender) {
        long hash = size == 0 ? 0 : hashOf(sender);
        for (int i = size - 1; i >= 0; i--) {
            if (hashes[i] == hash) {
                int highest = numbers[i];
                removeRange(i, i + 1);
                return OptionalInt.of(highest);
            }
        }
        return OptionalInt.empty();
    }

    private void removeRange(int from, int to) {
        System.arraycopy(hashes, to, hashes, from, size - to);
        System.arraycopy(numbers, to, numbers, from, size - to);
        System.arraycopy(deadlines, to, deadlines, from, size - to);
        size -= to - from;
    }

    int size() {
        return size;
    }

    long hash(int index) {
        return hashes[index];
    }

    int highest(int index) {
        return numbers[index];
    }

    long footprint() {
        return (long) hashes.length * (Long.BYTES + 2 * Integer.BYTES);
    }
}
