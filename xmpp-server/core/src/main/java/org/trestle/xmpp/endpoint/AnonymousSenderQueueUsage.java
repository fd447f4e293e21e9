package org.trestle.xmpp.endpoint;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.trestle.protocol.jid.Jid;

/**
 * Tracks how much of one endpoint's outbound queue each anonymous sender occupies, so that no such sender can fill it.
 * Stanzas are tracked only if the queue was already large when they were added. Confined to the event loop of the
 * endpoint.
 */
final class AnonymousSenderQueueUsage {
    /**
     * One stanza from an anonymous sender in the endpoint's outbound queue.
     *
     * @param position the value that {@link EndpointMemoryAccounting#releasedTotal}, the running total of dequeued bytes, will
     *     have when this stanza has left the queue
     */
    private record Entry(Jid sender, long cost, long position) {}

    private final Deque<Entry> entries = new ArrayDeque<>();
    private final Map<Jid, Long> bySender = new HashMap<>();
    private long total;

    void add(Jid sender, long cost, long position) {
        entries.add(new Entry(sender, cost, position));
        bySender.merge(sender, cost, Long::sum);
        total += cost;
    }

    /**
     * Stops counting the stanzas that have left the queue, which are those whose position is at most {@code position}.
     */
    void expire(long position) {
        while (!entries.isEmpty() && entries.element().position() <= position) {
            Entry oldest = entries.remove();
            bySender.computeIfPresent(
                    oldest.sender(), (same, held) -> held == oldest.cost() ? null : held - oldest.cost());
            total -= oldest.cost();
        }
    }

    long of(Jid sender) {
        return bySender.getOrDefault(sender, 0L);
    }

    long total() {
        return total;
    }
}
