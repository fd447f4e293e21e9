package org.trestle.edge.forward;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits the memory for forwarded data that is queued because its receiver reads too slowly. At the limit, the
 * forwarded connection that has been stalled longest is reset. Confined to the event loop.
 */
final class QueuedDataBudget {
    private final long maxBuffers;
    private final Runnable onShed;

    /**
     * The number of queued buffers for each forwarding direction whose receiver is not reading, with the longest
     * stalled direction first.
     */
    private final Map<Direction, Integer> stalled = new LinkedHashMap<>();

    private long buffers;

    /** One direction of a forwarded connection: from the client to the node, or from the node to the client. */
    interface Direction {
        /** Closes both the client's and the node's socket of this forwarded connection with a TCP reset. */
        void abort();
    }

    QueuedDataBudget(long maxBytes, Runnable onShed) {
        this.maxBuffers = Math.max(1, maxBytes / ForwardingHandler.BUFFER_BYTES);
        this.onShed = onShed;
    }

    void charge(Direction direction) {
        stalled.merge(direction, 1, Integer::sum);
        buffers++;
        while (buffers > maxBuffers) {
            Iterator<Map.Entry<Direction, Integer>> entries = stalled.entrySet().iterator();
            Map.Entry<Direction, Integer> oldest = entries.next();
            Direction shed = oldest.getKey();
            buffers -= oldest.getValue();
            entries.remove();
            onShed.run();
            shed.abort();
        }
    }

    /**
     * Records that one of the buffers queued for {@code direction} has been written to its socket. Returns true if no
     * further buffers are queued for that direction, so that its source can be read again.
     */
    boolean release(Direction direction) {
        if (!stalled.containsKey(direction)) {
            return false;
        }
        buffers--;
        return stalled.computeIfPresent(direction, (key, count) -> count == 1 ? null : count - 1) == null;
    }
}
