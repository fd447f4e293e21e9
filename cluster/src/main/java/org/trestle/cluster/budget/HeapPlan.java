package org.trestle.cluster.budget;

import java.util.Map;

/**
 * Divides a heap among the budgets, so that all of them can be full at once. The replicated state and the client
 * sessions come first. The budgets for work in progress divide the rest, in fixed proportions. A budget that holds heap
 * must take its size from here.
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

    private static final int SESSIONS_PERCENT = 22;
    private static final int MAX_WORKING_PERCENT = 45;

    /** The budgets for work in progress, with their sizes in the smallest heap, in MiB. */
    private static final Map<LimitedResource, Integer> WORKING_MIB = Map.ofEntries(
            Map.entry(LimitedResource.SESSION_MEMORY, 17),
            Map.entry(LimitedResource.SESSION_REPLICAS, 9),
            Map.entry(LimitedResource.ROUTING_QUEUES, 5),
            Map.entry(LimitedResource.PRESENCE_TRACKING, 3),
            Map.entry(LimitedResource.ROOM_REQUESTS, 4),
            Map.entry(LimitedResource.ROOM_JOINS, 2),
            Map.entry(LimitedResource.PUBSUB_REQUESTS, 4),
            Map.entry(LimitedResource.ROOM_ARCHIVE_QUERIES, 1),
            Map.entry(LimitedResource.STORE_READS, 6),
            Map.entry(LimitedResource.FEDERATION_QUEUES, 7),
            Map.entry(LimitedResource.INPUT_BUFFERS, 6),
            Map.entry(LimitedResource.PENDING_CONNECTIONS, 4),
            Map.entry(LimitedResource.FILE_TRANSFERS, 10),
            Map.entry(LimitedResource.SOCKS_CONNECTIONS, 6));

    private static final long SMALLEST_WORKING_BYTES =
            WORKING_MIB.values().stream().mapToLong(mib -> mib).sum() << 20;

    /** Returns the heap that a budget may hold, or 0 if it holds none or is a part of another budget. */
    public long bytes(LimitedResource resource) {
        if (resource == LimitedResource.STATE) {
            return Math.min(MAX_STATE_BYTES, Math.max(0, heapBytes - STATELESS_BYTES) / 10 * 6);
        }
        if (heapBytes < SMALLEST_HEAP_BYTES) {
            return new HeapPlan(SMALLEST_HEAP_BYTES).bytes(resource)
                    * Math.min(heapBytes, TINY_HEAP_BYTES)
                    / TINY_HEAP_BYTES;
        }
        long available = heapBytes - FIXED_BYTES - bytes(LimitedResource.STATE);
        long sessions = Math.min(
                available - SMALLEST_WORKING_BYTES,
                Priority.percentOf(heapBytes, SESSIONS_PERCENT) + Math.max(0, heapBytes - LARGE_HEAP_BYTES) / 8);
        if (resource == LimitedResource.SESSIONS) {
            return sessions;
        }
        long working = Math.min(available - sessions, Priority.percentOf(heapBytes, MAX_WORKING_PERCENT));
        return working / (SMALLEST_WORKING_BYTES >> 20) * WORKING_MIB.getOrDefault(resource, 0);
    }
}
