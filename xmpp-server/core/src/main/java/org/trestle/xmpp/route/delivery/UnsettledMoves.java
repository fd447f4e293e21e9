package org.trestle.xmpp.route.delivery;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;

/**
 * The sessions that have just left a running node, to which this node may have sent stanzas that have not arrived yet. That node
 * forwards them, so later stanzas must not go to the session's new node before the forwarded ones have
 * arrived there. The bus's second acknowledgement shows that, however long it takes. Thread-safe.
 */
final class UnsettledMoves {
    private final NodeBus bus;
    private final Supplier<Set<EventLoop>> loops;

    /** For each such session, the event loops whose frames from before the move are unacknowledged. */
    private final Map<String, Set<EventExecutor>> bySession = new ConcurrentHashMap<>();

    UnsettledMoves(NodeBus bus, Supplier<Set<EventLoop>> loops) {
        this.bus = bus;
        this.loops = loops;
    }

    /** @param onSettled runs on each event loop when its earlier frames have been forwarded */
    void add(String session, NodeId previous, Consumer<EventExecutor> onSettled) {
        Set<EventLoop> all = loops.get();
        if (all.isEmpty()) {
            return;
        }
        Set<EventExecutor> waiting = ConcurrentHashMap.newKeySet();
        waiting.addAll(all);
        bySession.put(session, waiting);
        for (EventLoop loop : all) {
            try {
                loop.execute(() -> bus.onReplicated(previous::equals, () -> {
                    waiting.remove(loop);
                    if (waiting.isEmpty()) {
                        bySession.remove(session, waiting);
                    }
                    onSettled.accept(loop);
                }));
            } catch (RejectedExecutionException stopped) {
                waiting.remove(loop);
            }
        }
    }

    void remove(String session) {
        bySession.remove(session);
    }

    /** Returns whether the calling event loop has to wait before it sends a new stanza to the session. */
    boolean delays(String session) {
        Set<EventExecutor> waiting = bySession.isEmpty() ? null : bySession.get(session);
        return waiting != null && waiting.contains(bus.loop());
    }
}
