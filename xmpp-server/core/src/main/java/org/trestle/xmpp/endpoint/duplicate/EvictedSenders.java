package org.trestle.xmpp.endpoint.duplicate;

import java.util.Arrays;
import java.util.OptionalInt;

/**
 * The highest numbers of the senders that a {@link DuplicateFilter} has evicted, by a hash of their names. A stanza up to that
 * number may be a duplicate. An entry takes a fifteenth of the memory of a tracked sender.
 */
final class EvictedSenders {
    static final int MAX_SENDERS = 32_768;

    private static final long[] NO_HASHES = {};
    private static final int[] NO_NUMBERS = {};

    private long[] hashes = NO_HASHES;
    private int[] numbers = NO_NUMBERS;
    private int size;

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
            removeRange(0, size / 4);
        } else if (size == hashes.length) {
            hashes = Arrays.copyOf(hashes, Math.max(16, 2 * size));
            numbers = Arrays.copyOf(numbers, hashes.length);
        }
        hashes[size] = hash;
        numbers[size++] = highest;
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
        return (long) hashes.length * (Long.BYTES + Integer.BYTES);
    }
}
