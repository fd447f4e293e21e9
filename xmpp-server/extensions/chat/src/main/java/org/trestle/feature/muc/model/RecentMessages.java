package org.trestle.feature.muc.model;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Detects duplicates among the recent messages of one session in a room. It remembers their sequence numbers,
 * hashes of the messages that have no number, and the number of the session's last presence. Written on the thread that
 * applies the log; any thread may read it.
 */
final class RecentMessages {
    /**
     * The number of recent messages per session that are remembered for duplicate detection. Older numbers count as
     * seen, because a session's messages are committed in order.
     */
    private static final int WINDOW_MESSAGES = 128;

    /** A ring buffer of the most recent values. The value 0 marks an empty slot. */
    private static final class Ring {
        private static final AtomicLongArray EMPTY = new AtomicLongArray(0);
        private static final int INITIAL_SLOTS = 8;

        /**
         * The first slots of the ring; the others are empty. The array grows on demand, because every node has two rings
         * for each occupant, and most occupants send few messages.
         */
        private volatile AtomicLongArray values = EMPTY;

        private final AtomicInteger next = new AtomicInteger();

        void add(long value) {
            int slot = Math.floorMod(next.get(), WINDOW_MESSAGES);
            if (slot == values.length()) {
                long[] grown = new long[Math.max(INITIAL_SLOTS, 2 * slot)];
                Arrays.setAll(grown, this::at);
                values = new AtomicLongArray(grown);
            }
            next.incrementAndGet();
            values.set(slot, value);
        }

        private long at(int slot) {
            AtomicLongArray slots = values;
            return slot < slots.length() ? slots.get(slot) : 0;
        }

        /** Returns the newest value, or 0 if the ring is empty. */
        long newest() {
            return at(Math.floorMod(next.get() - 1, WINDOW_MESSAGES));
        }

        boolean isEmpty() {
            return at(0) == 0;
        }

        /** Returns the oldest value, or 0 until the ring is full. */
        long oldest() {
            return at(Math.floorMod(next.get(), WINDOW_MESSAGES));
        }

        boolean contains(long value) {
            AtomicLongArray slots = values;
            for (int i = 0; i < slots.length(); i++) {
                if (slots.get(i) == value) {
                    return true;
                }
            }
            return false;
        }
    }

    private final Ring numbers = new Ring();
    private final Ring hashes = new Ring();
    /** Duplicates occur only after the session has moved to another node. Used only on the thread that applies the log. */
    private boolean hasMoved;

    /** How many more messages are compared by their hashes. That must end, because a client may repeat an ID and a text. */
    private final AtomicInteger remainingHashChecks = new AtomicInteger(2 * WINDOW_MESSAGES);

    private volatile int presenceNumber;

    private static long hash(String id, byte[] content) {
        long hash = ((long) id.hashCode() << 32) | (Arrays.hashCode(content) & 0xffff_ffffL);
        return hash == 0 ? 1 : hash;
    }

    /**
     * Records that the session has resumed on another node. The client resends its unacknowledged messages there, and
     * the previous node may still commit the same messages.
     */
    void sessionMoved() {
        hasMoved = true;
        remainingHashChecks.set(2 * WINDOW_MESSAGES);
    }

    /** Records the next message in log order. Returns false if it is a duplicate. */
    boolean isNew(int number, String id, byte[] content) {
        if (hasMoved) {
            if (contains(number, id, content)) {
                return false;
            }
            remainingHashChecks.updateAndGet(checks -> Math.max(0, checks - 1));
        }
        if (number != 0) {
            numbers.add(number);
        } else if (!id.isEmpty()) {
            hashes.add(hash(id, content));
        }
        return true;
    }

    void recordPresence(int number) {
        presenceNumber = number;
    }

    /** Returns whether this presence or a later one is in the log. A session's presence for one room is committed in order. */
    boolean containsPresence(int number) {
        int last = presenceNumber;
        return last != 0 && number != 0 && number - last <= 0;
    }

    /** Returns the sequence number of the last message in the log, or 0 if there is none. */
    int lastNumber() {
        return (int) numbers.newest();
    }

    /**
     * Returns whether the message is a duplicate, by its sequence number or by the hash of its ID and content. The hash
     * is checked even if the message has a number, because the original may have been committed by a node of an older
     * release, which stores no numbers.
     */
    boolean contains(int number, String id, byte[] content) {
        return (number != 0 && contains(number))
                || (!hashes.isEmpty() && remainingHashChecks.get() > 0 && hashes.contains(hash(id, content)));
    }

    /**
     * Returns whether the sequence number has been seen. A number older than all remembered ones counts as seen.
     * Numbers wrap around, so they are compared by subtraction.
     */
    private boolean contains(int number) {
        int oldest = (int) numbers.oldest();
        return numbers.contains(number) || (oldest != 0 && number - oldest < 0);
    }

    int lastPresenceNumber() {
        return presenceNumber;
    }
}
