package org.trestle.xmpp.route;

import io.netty.util.concurrent.FastThreadLocal;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.trestle.cluster.api.NodeId;

/**
 * Sends delivery receipts to other nodes for their stanzas that were written to components on this node. Each event
 * loop batches its own receipts.
 */
final class Receipts {
    /**
     * The minimum interval between receipts of one event loop. Without it, a busy component would cost a packet for
     * every few stanzas.
     */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private static final class Due {
        final Map<NodeId, Map<Long, Integer>> ways = new HashMap<>();
        long last = System.nanoTime() - PAUSE_NANOS;
        boolean planned;
    }

    private final BusLink link;
    private final FastThreadLocal<Due> due = new FastThreadLocal<>() {
        @Override
        protected Due initialValue() {
            return new Due();
        }
    };

    Receipts(BusLink link) {
        this.link = link;
    }

    /** Records that all stanzas up to this number in a node's queue were written to the socket. */
    void written(NodeId node, long way, int number) {
        due.get().ways.computeIfAbsent(node, known -> new HashMap<>()).merge(way, number, Math::max);
    }

    /**
     * Sends the pending receipts as soon as the minimum interval allows. If this node fails first, those stanzas are
     * delivered twice.
     */
    void tell() {
        Due now = due.get();
        if (now.ways.isEmpty() || now.planned) {
            return;
        }
        long wait = now.last + PAUSE_NANOS - System.nanoTime();
        if (wait <= 0) {
            tellNow();
        } else {
            now.planned = true;
            link.loop().schedule(this::tellNow, wait, TimeUnit.NANOSECONDS);
        }
    }

    void tellNow() {
        Due now = due.get();
        now.planned = false;
        if (!now.ways.isEmpty()) {
            now.last = System.nanoTime();
            now.ways.forEach((node, ways) -> link.written(node, new Frame.Written(ways)));
            now.ways.clear();
        }
    }
}
