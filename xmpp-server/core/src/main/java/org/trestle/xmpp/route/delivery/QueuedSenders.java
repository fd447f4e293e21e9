package org.trestle.xmpp.route.delivery;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.xmpp.endpoint.Endpoint;

/**
 * Counts each sender's stanzas that wait in the task queue of a recipient's event loop. The sender's node has an acknowledgement for
 * them, so the sender may continue through another node. A busy loop can read that node's link before it runs its tasks. Thread-safe.
 */
final class QueuedSenders {
    private record Key(String recipient, String sender) {}

    private final Map<Key, Integer> counts = new ConcurrentHashMap<>();

    boolean contains(Endpoint recipient, String sender) {
        return !counts.isEmpty() && counts.containsKey(new Key(recipient.id(), sender));
    }

    /** Queues a delivery on the recipient's event loop. The server's own stanzas have an empty sender, and are not counted. */
    void execute(Endpoint recipient, String sender, Runnable delivery) {
        if (sender.isEmpty()) {
            recipient.loop().execute(delivery);
            return;
        }
        Key key = new Key(recipient.id(), sender);
        counts.merge(key, 1, Integer::sum);
        recipient.loop().execute(() -> {
            counts.computeIfPresent(key, (same, count) -> count > 1 ? count - 1 : null);
            delivery.run();
        });
    }
}
