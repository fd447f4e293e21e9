package org.trestle.xmpp.route.delivery;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.endpoint.batch.SharedBarrier;
import org.trestle.xmpp.route.bus.FrameType;
import org.trestle.xmpp.session.ClientSession;

/**
 * The sessions that have just left a running node, to which this node may have sent stanzas that have not arrived yet. That node
 * forwards them, so later stanzas must not go to the session's new node before the forwarded ones have
 * arrived there. The bus's second acknowledgement shows that, however long it takes.
 *
 * <p>The session may move again or fail over meanwhile. Its moves therefore settle in their order, and an empty frame to the new node stands
 * in for the forwarded ones, so that the next move waits until that node has passed them on too. Thread-safe.
 */
final class UnsettledMoves {
    private final NodeBus bus;
    private final SharedBarrier catchUp;
    private final Supplier<Set<EventLoop>> loops;
    private final Supplier<NodeId> self;

    /** For each such session, the event loops on which its last move has not settled. */
    private final Map<String, Map<EventExecutor, CompletableFuture<Void>>> bySession = new ConcurrentHashMap<>();

    UnsettledMoves(NodeBus bus, Tables tables, Supplier<Set<EventLoop>> loops, Supplier<NodeId> self) {
        this.bus = bus;
        this.catchUp = new SharedBarrier(done -> tables.barrier().whenComplete((applied, failure) -> done.run()));
        this.loops = loops;
        this.self = self;
    }

    /** @param onSettled runs on each event loop when its earlier frames have been forwarded */
    void add(String session, NodeId previous, NodeId next, Consumer<EventExecutor> onSettled) {
        add(session, (loop, settle) -> whenForwarded(previous, next, settle), onSettled);
    }

    /**
     * Adds a move away from this node, which settles when the standby has the stanzas that the session has received here. If this
     * node fails before, the session continues without them, and later ones must not have reached its new node.
     */
    void addDeparture(ClientSession session, Consumer<EventExecutor> onSettled) {
        add(
                session.id(),
                (loop, settle) -> session.runLater(
                        () -> session.management().replication().whenReplicated(() -> loop.execute(settle))),
                onSettled);
    }

    private void add(String session, BiConsumer<EventLoop, Runnable> whenSafe, Consumer<EventExecutor> onSettled) {
        List<EventLoop> all = List.copyOf(loops.get());
        if (all.isEmpty()) {
            return;
        }
        Map<EventExecutor, CompletableFuture<Void>> waiting = new ConcurrentHashMap<>();
        all.forEach(loop -> waiting.put(loop, new CompletableFuture<>()));
        Map<EventExecutor, CompletableFuture<Void>> earlierMove =
                Objects.requireNonNullElse(bySession.put(session, waiting), Map.of());
        for (EventLoop loop : all) {
            Runnable settle = () -> {
                CompletableFuture<Void> settled = Objects.requireNonNull(waiting.remove(loop));
                if (waiting.isEmpty()) {
                    bySession.remove(session, waiting);
                }
                settled.complete(null);
                onSettled.accept(loop);
            };
            try {
                loop.execute(() -> {
                    CompletableFuture<Void> earlier = earlierMove.get(loop);
                    if (earlier == null) {
                        whenSafe.accept(loop, settle);
                    } else {
                        earlier.thenRun(() -> whenSafe.accept(loop, settle));
                    }
                });
            } catch (RejectedExecutionException stopped) {
                waiting.remove(loop);
            }
        }
    }

    private void whenForwarded(NodeId previous, NodeId next, Runnable task) {
        AtomicBoolean hasWaited = new AtomicBoolean();
        bus.onReplicated(previous::equals, () -> {
            if (!hasWaited.get()) {
                task.run();
                return;
            }
            if (!next.equals(self.get())) {
                bus.sendOrQueue(next, ByteBufAllocator.DEFAULT.buffer(1).writeByte(FrameType.REPLICATION));
            }
            // The previous node may know of a further move, and have forwarded the stanzas past the next node.
            EventExecutor loop = bus.loop();
            catchUp.await(() -> loop.execute(task));
        });
        hasWaited.set(true);
    }

    void remove(String session) {
        bySession.remove(session);
    }

    /** Returns whether the calling event loop has to wait before it sends a new stanza to the session. */
    boolean delays(String session) {
        Map<EventExecutor, ?> waiting = bySession.isEmpty() ? null : bySession.get(session);
        return waiting != null && waiting.containsKey(bus.loop());
    }
}
