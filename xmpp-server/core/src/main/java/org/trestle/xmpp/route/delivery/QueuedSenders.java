package org.trestle.xmpp.route.delivery;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.connector.SequenceId;
import org.trestle.xmpp.endpoint.Endpoint;

/**
 * Counts each sender's stanzas that wait in the task queue of a recipient's event loop. The sender's node has an acknowledgement for
 * them, so the sender may continue through another node. A busy loop can read that node's link before it runs its tasks.
 *
 * <p>A stanza that waits on the recipient's own loop holds back that loop's other senders too. One of them may be the next session or
 * instance with the same address, which has queued its stanzas behind copies of the earlier ones. Thread-safe.
 */
final class QueuedSenders {
    private record Key(String recipient, String sender) {}

    /** Stands for all senders on the recipient's own event loop. No sequence has this ID. */
    private static final String OWN_LOOP = "";

    private final Map<Key, Integer> counts = new ConcurrentHashMap<>();

    /** Returns whether a sender's next stanza must be queued too. Runs on the recipient's event loop. */
    boolean contains(Endpoint recipient, String sender) {
        return !counts.isEmpty()
                && !sender.isEmpty()
                && (counts.containsKey(new Key(recipient.id(), sender))
                        || (!new SequenceId(sender).isOfRefusals()
                                && counts.containsKey(new Key(recipient.id(), OWN_LOOP))));
    }

    /** Queues a delivery on the recipient's event loop. The server's own stanzas have an empty sender, and are not counted. */
    void execute(Endpoint recipient, String sender, Runnable delivery) {
        if (sender.isEmpty()) {
            recipient.loop().execute(delivery);
            return;
        }
        Key key = new Key(recipient.id(), sender);
        Key ofLoop = recipient.loop().inEventLoop() ? new Key(recipient.id(), OWN_LOOP) : null;
        add(key, 1);
        add(ofLoop, 1);
        recipient.loop().execute(() -> {
            add(key, -1);
            add(ofLoop, -1);
            delivery.run();
        });
    }

    private void add(@Nullable Key key, int amount) {
        if (key != null) {
            counts.merge(key, amount, (count, more) -> count + more == 0 ? null : count + more);
        }
    }
}
