package org.trestle.base.budget;

/**
 * Divides a heap among the budgets. A budget that holds heap must take its size from here.
 *
 * <p>In the smallest supported heap, all budgets can be full at once. From twice that size, each budget is a percentage
 * of the heap, because replicas and queues must grow with the number of sessions. They can then all be full as long as
 * the replicated state uses at most a tenth of the heap.
 */
public record HeapPlan(long heapBytes) {
    /** The smallest heap that a node supports. */
    public static final long SMALLEST_HEAP_BYTES = 256L << 20;

    /** For what has no budget: the node's own objects, its caches and rate limiters, and the store's write queue. */
    public static final long FIXED_BYTES = 30L << 20;

    /** The part of the heap from which the replicated state gets nothing. Members must agree on it, so it never changes. */
    public static final long STATELESS_BYTES = 80L << 20;

    public static final HeapPlan OF_THIS_NODE =
            new HeapPlan(Runtime.getRuntime().maxMemory());

    private static final long MAX_STATE_BYTES = 1L << 30;

    /** Sessions get a larger share of the heap above this size, because the replicated state has stopped growing. */
    private static final long LARGE_HEAP_BYTES = 2L << 30;

    /** Below the smallest supported heap, the budgets keep their sizes down to this heap, and then shrink with it. */
    private static final long TINY_HEAP_BYTES = 180L << 20;

    public long stateBytes() {
        return Math.min(MAX_STATE_BYTES, Math.max(0, heapBytes - STATELESS_BYTES) / 10 * 6);
    }

    /** Returns what sessions get in addition to their share. */
    public long extraSessionBytes() {
        return Math.max(0, heapBytes - LARGE_HEAP_BYTES) / 8;
    }

    /**
     * Returns the size of a budget.
     *
     * @param smallestMib in the smallest supported heap
     * @param percent of a heap that is at least twice as large
     */
    public long share(long smallestMib, int percent) {
        long smallest = smallestMib << 20;
        if (heapBytes <= SMALLEST_HEAP_BYTES) {
            return smallest * Math.min(heapBytes, TINY_HEAP_BYTES) / TINY_HEAP_BYTES;
        }
        if (heapBytes < 2 * SMALLEST_HEAP_BYTES) {
            long growth = Priority.percentOf(2 * SMALLEST_HEAP_BYTES, percent) - smallest;
            return smallest + growth * (heapBytes - SMALLEST_HEAP_BYTES) / SMALLEST_HEAP_BYTES;
        }
        return Priority.percentOf(heapBytes, percent);
    }
}
