package org.trestle.xmpp.route.component;

import io.netty.util.concurrent.EventExecutor;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.pool.PoolRouter;
import org.trestle.xmpp.route.bus.Envelope;

/** The {@link ComponentQueue}s of one event loop: one for each component, and one for each busy call of a pool. Confined to that loop. */
final class LoopQueues {
    private final EventExecutor loop;
    private final ComponentQueue.Services services;
    private final Map<String, ComponentQueue> ofComponents = new HashMap<>();
    private final Map<PoolRouter.QueueKey, ComponentQueue> ofPools = new LinkedHashMap<>();

    /** The queues of pools that may have a sender's stanzas, so that a search for them need not look at all calls. */
    private final Map<String, Set<ComponentQueue>> bySender = new HashMap<>();

    private volatile Map<String, Backlog> backlogs = Map.of();

    LoopQueues(EventExecutor loop, ComponentQueue.Services services) {
        this.loop = loop;
        this.services = services;
    }

    void add(String domain, Envelope envelope) {
        if (!services.pools().isPool(domain)) {
            ofComponents
                    .computeIfAbsent(domain, first -> new ComponentQueue(Jid.of(domain), loop, services))
                    .add(envelope);
            return;
        }
        ComponentQueue queue = ofPools.computeIfAbsent(
                services.pools().queueOf(envelope),
                first -> new ComponentQueue(envelope.recipient().bare(), loop, services));
        index(envelope.session(), queue);
        queue.add(envelope);
    }

    private void index(String sender, ComponentQueue queue) {
        bySender.computeIfAbsent(sender, first -> new LinkedHashSet<>(2)).add(queue);
    }

    /** Returns the queues that may have stanzas with this sequence ID. */
    Stream<ComponentQueue> ofSender(String sequenceId) {
        Set<ComponentQueue> inPools = bySender.get(sequenceId);
        return inPools == null
                ? ofComponents.values().stream()
                : Stream.concat(ofComponents.values().stream(), inPools.stream());
    }

    Backlog backlog(String domain) {
        return Stream.concat(
                        Stream.ofNullable(ofComponents.get(domain)),
                        ofPools.entrySet().stream()
                                .filter(each -> each.getKey().domain().equals(domain))
                                .map(Map.Entry::getValue))
                .map(ComponentQueue::backlog)
                .reduce(Backlog.NONE, Backlog::plus);
    }

    void advance() {
        // A queue may return a stanza to another component, which adds a queue to a map.
        List.copyOf(ofComponents.values()).forEach(ComponentQueue::advance);
        List.copyOf(ofPools.values()).forEach(ComponentQueue::advance);
    }

    long returnQueued() {
        List<ComponentQueue> all = Stream.concat(ofComponents.values().stream(), ofPools.values().stream())
                .toList();
        return all.stream().mapToLong(ComponentQueue::returnQueued).sum();
    }

    void advance(Jid call) {
        ComponentQueue queue = ofPools.get(PoolRouter.QueueKey.ofCall(call));
        if (queue != null) {
            queue.advance();
        }
    }

    void tick() {
        tick(ofComponents);
        tick(ofPools);
        bySender.clear();
        ofPools.values().forEach(queue -> queue.forEachSender(sender -> index(sender, queue)));
        Map<String, Backlog> found = new HashMap<>();
        ofComponents.forEach((domain, queue) -> found.put(domain, queue.backlog()));
        ofPools.forEach((key, queue) -> found.merge(key.domain(), queue.backlog(), Backlog::plus));
        backlogs = found;
    }

    /** Returns what waited for each component at the latest tick. Thread-safe. */
    Map<String, Backlog> backlogs() {
        return backlogs;
    }

    private static <K> void tick(Map<K, ComponentQueue> queues) {
        for (K key : List.copyOf(queues.keySet())) {
            ComponentQueue queue = queues.get(key);
            if (queue != null && queue.tick()) {
                queues.remove(key);
            }
        }
    }
}
