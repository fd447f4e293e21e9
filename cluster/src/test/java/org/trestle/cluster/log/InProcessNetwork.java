package org.trestle.cluster.log;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.time.SystemTimers;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerException;
import org.trestle.cluster.transport.PeerTransport;

/**
 * An in-process network that runs in real time. It can inject faults: partitions between pairs of nodes, frozen nodes
 * whose messages are delayed, and dead nodes that refuse connections.
 */
public final class InProcessNetwork implements AutoCloseable {
    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, task -> {
        Thread thread = new Thread(task, "hub");
        thread.setDaemon(true);
        return thread;
    });

    {
        executor.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy()); // the test has already ended
    }

    private final SystemTimers timers = new SystemTimers(executor);
    private final Map<NodeId, Port> ports = new ConcurrentHashMap<>();
    private final Set<List<NodeId>> cut = ConcurrentHashMap.newKeySet();
    private final Map<NodeId, Queue<Runnable>> frozen = new ConcurrentHashMap<>();

    private final Set<String> dropMessages = ConcurrentHashMap.newKeySet();
    private volatile Predicate<byte[]> unanswered = request -> false;

    /** Drops the responses to the matching requests, until another rule is set. */
    public void loseAnswersTo(Predicate<byte[]> requests) {
        unanswered = requests;
    }

    public Timers timers() {
        return timers;
    }

    public ScheduledExecutorService executor() {
        return executor;
    }

    /** Creates an endpoint for {@code self}, which replaces the node's previous one. */
    public Port connect(NodeId self) {
        Port port = new Port(self);
        ports.put(self, port);
        return port;
    }

    /** Simulates the death of the node's process. Connections to it are refused, and all other nodes are notified. */
    public void kill(NodeId node) {
        Port dead = ports.remove(node);
        if (dead != null) {
            dead.dead = true;
        }
        frozen.remove(node);
        executor.execute(() -> ports.values().forEach(port -> port.refused.forEach(listener -> listener.accept(node))));
    }

    /** Drops all messages between {@code a} and {@code b}, so requests time out. */
    public void cut(NodeId a, NodeId b) {
        cut.add(List.of(a, b));
        cut.add(List.of(b, a));
    }

    /** Drops one-way messages with this {@code subject}. */
    public void dropMessages(String subject) {
        dropMessages.add(subject);
    }

    /** Drops messages from {@code from} to {@code to}. The other direction still works. */
    public void silence(NodeId from, NodeId to) {
        cut.add(List.of(from, to));
    }

    public void isolate(NodeId node, java.util.Collection<NodeId> others) {
        others.stream().filter(other -> !other.equals(node)).forEach(other -> cut(node, other));
    }

    public void heal() {
        cut.clear();
    }

    /** Delays all messages from and to {@code node} until {@link #thaw}. Its timers keep running. */
    public void freeze(NodeId node) {
        frozen.put(node, new ArrayDeque<>());
    }

    public void thaw(NodeId node) {
        executor.execute(() -> {
            Queue<Runnable> held = frozen.remove(node);
            if (held != null) {
                held.forEach(executor::execute);
            }
        });
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }

    private void deliver(NodeId from, NodeId to, Runnable task) {
        executor.execute(() -> {
            for (NodeId end : List.of(from, to)) {
                Queue<Runnable> held = frozen.get(end);
                if (held != null) {
                    held.add(() -> deliver(from, to, task));
                    return;
                }
            }
            if (!cut.contains(List.of(from, to))) {
                task.run();
            }
        });
    }

    /** One node's endpoint. */
    public final class Port implements PeerTransport {
        private final NodeId self;
        private final Map<String, BiFunction<NodeId, byte[], CompletionStage<byte[]>>> handlers =
                new ConcurrentHashMap<>();
        private final Map<String, BiConsumer<NodeId, ByteBuf>> listeners = new ConcurrentHashMap<>();
        private final Set<Consumer<NodeId>> refused = new CopyOnWriteArraySet<>();
        private final Map<NodeId, Long> lastReceived = new ConcurrentHashMap<>();
        private volatile boolean dead;

        private Port(NodeId self) {
            this.self = self;
        }

        @Override
        public NodeId self() {
            return self;
        }

        @Override
        public CompletionStage<byte[]> request(NodeId to, String subject, byte[] body, Duration timeout) {
            CompletableFuture<byte[]> answer = new CompletableFuture<>();
            if (dead) {
                return CompletableFuture.failedFuture(new PeerException(PeerException.Kind.UNREACHABLE, "dead"));
            }
            Timers.Timer timer = timers.after(
                    timeout,
                    () -> answer.completeExceptionally(new PeerException(PeerException.Kind.TIMEOUT, "timed out")));
            answer.whenComplete((value, error) -> timer.cancel());
            deliver(self, to, () -> {
                Port port = ports.get(to);
                if (port == null) {
                    answer.completeExceptionally(new PeerException(PeerException.Kind.REFUSED, "refused"));
                    refused.forEach(listener -> listener.accept(to));
                } else if (!dead) {
                    port.receive(self, subject, body, answer);
                }
            });
            return answer;
        }

        private void receive(NodeId from, String subject, byte[] body, CompletableFuture<byte[]> answer) {
            lastReceived.put(from, timers.nanos());
            BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler = handlers.get(subject);
            if (handler == null) {
                answer.completeExceptionally(new PeerException(PeerException.Kind.FAILED, "no handler"));
                return;
            }
            handler.apply(from, body).whenComplete((reply, error) -> {
                if (!dead && (subject.equals(ReplicatedLogFactory.HISTORY_SUBJECT) || !unanswered.test(body))) {
                    deliver(self, from, () -> {
                        if (error == null) {
                            answer.complete(reply);
                        } else {
                            answer.completeExceptionally(
                                    new PeerException(PeerException.Kind.FAILED, String.valueOf(error.getMessage())));
                        }
                    });
                }
            });
        }

        @Override
        public void handle(String subject, BiFunction<NodeId, byte[], CompletionStage<byte[]>> handler) {
            handlers.put(subject, handler);
        }

        @Override
        public EventExecutor loop() {
            return ImmediateEventExecutor.INSTANCE;
        }

        @Override
        public boolean send(NodeId to, String subject, ByteBuf body) {
            if (dead || dropMessages.contains(subject)) {
                body.release();
                return false;
            }
            byte[] received = ByteBufUtil.getBytes(body);
            body.release();
            deliver(self, to, () -> {
                Port port = ports.get(to);
                if (port != null && !port.dead && !dead) {
                    port.lastReceived.put(self, timers.nanos());
                    BiConsumer<NodeId, ByteBuf> listener = port.listeners.get(subject);
                    if (listener != null) {
                        listener.accept(self, Unpooled.wrappedBuffer(received));
                    }
                }
            });
            return true;
        }

        @Override
        public boolean writable(NodeId to) {
            return true;
        }

        @Override
        public void onWritable(NodeId to, Runnable task) {
            task.run();
        }

        @Override
        public void onMessage(String subject, BiConsumer<NodeId, ByteBuf> handler) {
            listeners.put(subject, handler);
        }

        @Override
        public void addresses(Map<NodeId, NodeAddress> addressBook) {}

        @Override
        public long lastHeard(NodeId node) {
            Long at = lastReceived.get(node);
            return at == null ? 0 : at;
        }

        @Override
        public boolean hasExited(NodeId node) {
            return ports.get(node) == null;
        }

        @Override
        public ListenerRegistration onRefused(Consumer<NodeId> listener) {
            refused.add(listener);
            return () -> refused.remove(listener);
        }
    }
}
