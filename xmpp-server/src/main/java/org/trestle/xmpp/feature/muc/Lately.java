package org.trestle.xmpp.feature.muc;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The last messages of one session in a room: their numbers, and hashes of those that have none. Written on the thread that applies the
 * log, read by any.
 */
final class Lately {
    /** More than clients send without an acknowledgement. */
    private static final int MOST = 128;

    /** The last values, none of which is 0. */
    private static final class Ring {
        private static final AtomicLongArray EMPTY = new AtomicLongArray(MOST);

        /** Allocated on first use, because most sessions need only one of their two rings. */
        private volatile AtomicLongArray values = EMPTY;

        private final AtomicInteger next = new AtomicInteger();

        void add(long value) {
            if (isEmpty()) {
                values = new AtomicLongArray(MOST);
            }
            values.set(Math.floorMod(next.getAndIncrement(), MOST), value);
        }

        /** 0 while it is empty. */
        long newest() {
            return values.get(Math.floorMod(next.get() - 1, MOST));
        }

        boolean isEmpty() {
            return values.get(0) == 0;
        }

        /** 0 until it is full. */
        long oldest() {
            return values.get(Math.floorMod(next.get(), MOST));
        }

        boolean contains(long value) {
            for (int i = 0; i < MOST; i++) {
                if (values.get(i) == value) {
                    return true;
                }
            }
            return false;
        }
    }

    private final Ring numbers = new Ring();
    private final Ring hashes = new Ring();
    /** Until so many new messages have come, some may come again; on the thread that applies the log. */
    private int doubtful;

    private static long hash(String id, byte[] content) {
        long hash = ((long) id.hashCode() << 32) | (Arrays.hashCode(content) & 0xffff_ffffL);
        return hash == 0 ? 1 : hash;
    }

    /**
     * The session goes on with another node: its client says there again what it had no answer for, and the node before may still
     * bring the same into the log.
     */
    void moves() {
        doubtful = 2 * MOST;
    }

    /** The next one, in the order of the log; false when it has come again. */
    boolean isNew(int number, String id, byte[] content) {
        if (doubtful > 0) {
            if (contains(number, id, content)) {
                return false;
            }
            doubtful--;
        }
        if (number != 0) {
            numbers.add(number);
        } else if (!id.isEmpty()) {
            hashes.add(hash(id, content));
        }
        return true;
    }

    /** The sequence number of the last message in the log; 0 if there is none. */
    int lastNumber() {
        return (int) numbers.newest();
    }

    /** One with a number may have come first over a node that writes none. */
    boolean contains(int number, String id, byte[] content) {
        return (number != 0 && contains(number)) || (!hashes.isEmpty() && hashes.contains(hash(id, content)));
    }

    /** What is older than all that are remembered counts as had. Numbers are compared as differences: they begin again. */
    private boolean contains(int number) {
        int oldest = (int) numbers.oldest();
        return numbers.contains(number) || (oldest != 0 && number - oldest < 0);
    }
}
