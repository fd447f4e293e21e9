package org.trestle.cluster.state;

import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Row;

/**
 * Estimates the heap usage of the state and how much state a node can hold. The constants were measured. The state
 * machine's decisions depend on them, so they must never change.
 */
public final class Memory {
    /** Heap usage of a node with an empty state: classes, connections and log buffers. */
    private static final long NODE = 80L << 20;

    /** The minimum state limit, however small the heap is. */
    private static final long LEAST = 8L << 20;

    /** Overhead of a row, including its tree node and the data cached under its key. */
    private static final int ROW = 200;

    private static final int BINDING = 400;

    private Memory() {}

    /** Returns the state limit for a maximum heap of {@code heap} bytes. The garbage collector needs the remainder. */
    public static long admitted(long heap) {
        return Math.min(Limits.ROWS_BYTES, Math.max(LEAST, (heap - NODE) / 10 * 6));
    }

    /** Returns the size of the largest state that a node with this heap can load. */
    static long loadable(long heap) {
        return Math.max(LEAST, (heap - NODE / 2) / 10 * 8);
    }

    /** Returns the heap size that a state limit of {@code state} bytes requires. */
    public static long heapFor(long state) {
        return state / 6 * 10 + NODE;
    }

    public static long of(Row row) {
        return ROW + row.key().length() + (long) row.value().length;
    }

    static long of(Binding binding) {
        return BINDING
                + binding.account().length()
                + binding.resource().length()
                + binding.session().length()
                + (long) binding.attributes().length;
    }

    static long of(Attachment attachment) {
        return BINDING
                + attachment.domain().length()
                + (long) attachment.connection().length();
    }
}
