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
        /** Resets both sockets. */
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
     * Records that one queued buffer of this forwarding direction has been written. Returns true if that was its last
     * queued buffer, so that reading can resume.
     */
    boolean release(Direction direction) {
        if (!stalled.containsKey(direction)) {
            return false;
        }
        buffers--;
        return stalled.computeIfPresent(direction, (key, count) -> count == 1 ? null : count - 1) == null;
    }
}
