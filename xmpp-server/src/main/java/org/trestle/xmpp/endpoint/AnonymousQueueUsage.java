package org.trestle.xmpp.endpoint;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.trestle.xmpp.jid.Jid;

/**
 * Tracks how much of one endpoint's queue each anonymous sender has filled, so that none of them can use the queue up. Only stanzas
 * that were added to a large queue are tracked. Confined to the event loop of the endpoint.
 */
final class AnonymousQueueUsage {
    /**
     * One queued stanza of an anonymous sender. {@code position} is the value of {@link EndpointMemory#releasedTotal}
     * at which the stanza has left the queue.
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

    /** Forgets the stanzas that have left the queue. */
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
