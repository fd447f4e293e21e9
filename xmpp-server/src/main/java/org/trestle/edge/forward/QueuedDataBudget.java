package org.trestle.edge.forward;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limits the memory for data that receivers have not read yet. At the limit, the pair that has been stalled longest is reset.
 * Confined to the event loop.
 */
final class QueuedDataBudget {
    private final long maxBuffers;
    private final Runnable onShed;

    /** The number of queued buffers of each stalled direction, in the order in which they stalled. */
    private final Map<Direction, Integer> stalled = new LinkedHashMap<>();

    private long buffers;

    /** One direction of a pair of sockets. */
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

    /** Releases one buffer. Returns whether it was the last one of this direction. */
    boolean release(Direction direction) {
        if (!stalled.containsKey(direction)) {
            return false;
        }
        buffers--;
        return stalled.computeIfPresent(direction, (key, count) -> count == 1 ? null : count - 1) == null;
    }
}
