package org.trestle.cluster.state;

import org.trestle.base.budget.HeapPlan;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateBudgets;

/**
 * Estimates the heap usage of the state and how much state a node can hold. The constants were measured. The state
 * machine's decisions depend on them, so they must never change.
 */
public final class StateHeapEstimator {
    /** Heap usage of a node with an empty state: classes, connections and log buffers. */
    private static final long BASE_HEAP_BYTES = HeapPlan.STATELESS_BYTES;

    /** The minimum state limit, however small the heap is. */
    private static final long MIN_STATE_BYTES = 8L << 20;

    /** Overhead of a row, including its tree node and the data cached under its key. */
    private static final int ROW_OVERHEAD_BYTES = 200;

    private static final int BINDING_OVERHEAD_BYTES = 400;

    private StateHeapEstimator() {}

    /**
     * Returns how much memory the replicated state may use in a JVM with a maximum heap of {@code heap} bytes. The rest
     * of the heap is left for the node's base usage and as headroom for the garbage collector.
     */
    public static long stateLimit(long heap) {
        return Math.min(
                StateLimits.ROWS_BYTES, Math.max(MIN_STATE_BYTES, StateBudgets.STATE.heapBytes(new HeapPlan(heap))));
    }

    /** Like {@link #stateLimit(long)}. A witness has no clients, so it keeps only half as much for its base usage. */
    public static long stateLimit(long heap, boolean witness) {
        return stateLimit(witness ? heap + BASE_HEAP_BYTES / 2 : heap);
    }

    /** Returns the size of the largest state that a node with this heap can load. */
    static long loadable(long heap) {
        return Math.max(MIN_STATE_BYTES, (heap - BASE_HEAP_BYTES / 2) / 10 * 8);
    }

    /** Returns the heap size that a state limit of {@code state} bytes requires. */
    public static long heapFor(long state) {
        return state / 6 * 10 + BASE_HEAP_BYTES;
    }

    public static long of(Row row) {
        return ROW_OVERHEAD_BYTES + row.key().length() + (long) row.value().length;
    }

    static long of(Binding binding) {
        return BINDING_OVERHEAD_BYTES
                + binding.account().length()
                + binding.resource().length()
                + binding.session().length()
                + (long) binding.attributes().length;
    }

    static long of(ComponentConnectionEntry attachment) {
        return BINDING_OVERHEAD_BYTES
                + attachment.domain().length()
                + (long) attachment.connection().length();
    }
}
