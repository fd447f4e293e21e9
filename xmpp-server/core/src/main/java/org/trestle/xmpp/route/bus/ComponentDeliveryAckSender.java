package org.trestle.xmpp.route.bus;

import io.netty.util.concurrent.FastThreadLocal;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;

/**
 * Sends delivery receipts to other nodes for their stanzas that were written to components on this node. Each event
 * loop batches its own receipts.
 */
public final class ComponentDeliveryAckSender {
    /**
     * The minimum interval between receipts of one event loop. Without it, a busy component would cost a packet for
     * every few stanzas.
     */
    private static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final class Pending {
        final Map<NodeId, Map<Long, Integer>> numbersByQueue = new HashMap<>();
        long last = timers.nanos() - MIN_INTERVAL_NANOS;
        boolean scheduled;
    }

    private final RoutingFrameSender link;
    private final Timers timers;
    private final FastThreadLocal<Pending> pending = new FastThreadLocal<>() {
        @Override
        protected Pending initialValue() {
            return new Pending();
        }
    };

    public ComponentDeliveryAckSender(RoutingFrameSender link, Timers timers) {
        this.link = link;
        this.timers = timers;
    }

    /**
     * Records that a stanza from another node has been written to a component's socket, so that a delivery receipt is
     * sent to that node. The receipt covers all stanzas of the sender's resend queue up to and including
     * {@code number}.
     */
    public void written(NodeId node, long queueId, int number) {
        pending.get()
                .numbersByQueue
                .computeIfAbsent(node, known -> new HashMap<>())
                .merge(queueId, number, Math::max);
    }

    /**
     * Sends the pending receipts as soon as the minimum interval allows. If this node fails before that, the senders
     * resend the unconfirmed stanzas, and the component gets them twice.
     */
    public void send() {
        Pending now = pending.get();
        if (now.numbersByQueue.isEmpty() || now.scheduled) {
            return;
        }
        long wait = now.last + MIN_INTERVAL_NANOS - timers.nanos();
        if (wait <= 0) {
            sendNow();
        } else {
            now.scheduled = true;
            link.loop().schedule(this::sendNow, wait, TimeUnit.NANOSECONDS);
        }
    }

    public void sendNow() {
        Pending now = pending.get();
        now.scheduled = false;
        if (!now.numbersByQueue.isEmpty()) {
            now.last = timers.nanos();
            now.numbersByQueue.forEach(
                    (node, numbersByQueue) -> link.sendReceipts(node, new Frame.Receipts(numbersByQueue)));
            now.numbersByQueue.clear();
        }
    }
}
