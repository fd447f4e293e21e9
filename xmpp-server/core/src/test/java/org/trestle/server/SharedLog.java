package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.CommandInFlightException;
import org.trestle.cluster.api.CommittedStoreWriteSink;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.state.ClusterState;

/**
 * One log for several nodes in one process. Every node applies an entry before its submit returns, except lagging
 * nodes, which apply it when they catch up.
 */
public final class SharedLog {
    private record Waiting(long index, CompletableFuture<Void> done) {}

    private record Held(byte[] command, CompletableFuture<byte[]> result) {}

    private final Object lock = new Object();
    private final List<byte[]> entries = new ArrayList<>();
    private final Map<NodeId, ClusterState> states = new LinkedHashMap<>();
    private final Map<NodeId, Integer> applied = new HashMap<>();
    private final Set<NodeId> lagging = new HashSet<>();
    private final Set<NodeId> cut = new HashSet<>();
    private final Queue<Runnable> later = new ArrayDeque<>();
    private final Map<NodeId, List<Held>> stalled = new HashMap<>();
    private boolean applying;
    private final List<Waiting> waiting = new ArrayList<>();

    public ClusterState join(NodeId node, CommittedStoreWriteSink records) {
        synchronized (lock) {
            ClusterState state = new ClusterState(Long.MAX_VALUE);
            state.recordSink(records);
            states.put(node, state);
            applied.put(node, 0);
            catchUp(node);
            return state;
        }
    }

    /** Returns the number of entries. */
    public int size() {
        synchronized (lock) {
            return entries.size();
        }
    }

    /** Returns the size of all entries. */
    public long bytes() {
        synchronized (lock) {
            return entries.stream().mapToLong(entry -> entry.length).sum();
        }
    }

    /** Makes a node stop applying entries, or catch up. */
    public void lag(NodeId node, boolean on) {
        synchronized (lock) {
            if (on) {
                lagging.add(node);
            } else {
                lagging.remove(node);
                catchUp(node);
                complete();
            }
        }
    }

    /**
     * Isolates a node or reconnects it. While it is isolated, its writes fail, it applies nothing, and no other node
     * waits for it.
     */
    public void cut(NodeId node, boolean on) {
        synchronized (lock) {
            if (on) {
                cut.add(node);
            } else {
                cut.remove(node);
                if (!lagging.contains(node)) {
                    catchUp(node);
                }
            }
            complete();
        }
    }

    /** The node's commands wait in order, as they do while it has no quorum. */
    public void stall(NodeId node) {
        synchronized (lock) {
            stalled.put(node, new ArrayList<>());
        }
    }

    /** The number of commands that wait on a stalled node. */
    public int held(NodeId node) {
        synchronized (lock) {
            return stalled.get(node).size();
        }
    }

    /** All waiting commands time out. As in the real log, the first one is in flight and may still take effect; the others do not. */
    public void timeOut(NodeId node) {
        synchronized (lock) {
            List<Held> held = stalled.get(node);
            List<Held> all = List.copyOf(held);
            Held inFlight = new Held(all.get(0).command, new CompletableFuture<>());
            held.clear();
            held.add(inFlight);
            all.get(0).result.completeExceptionally(new CommandInFlightException(inFlight.result));
            all.forEach(each -> each.result.completeExceptionally(new ClusterUnavailableException("no quorum")));
        }
    }

    /** All waiting commands fail without effect, and the node is no longer stalled. */
    public void failHeld(NodeId node) {
        synchronized (lock) {
            for (Held each : stalled.remove(node)) {
                each.result.completeExceptionally(new ClusterUnavailableException("no quorum"));
            }
        }
    }

    /** The first waiting command fails without effect. */
    public void failFirst(NodeId node, ClusterUnavailableException failure) {
        synchronized (lock) {
            stalled.get(node).remove(0).result.completeExceptionally(failure);
        }
    }

    /** The commands of a stalled node reach the log, followed by those that their results cause. */
    public void release(NodeId node) {
        synchronized (lock) {
            for (Held each : stalled.remove(node)) {
                end(node).submit(each.command).thenAccept(each.result::complete);
            }
        }
    }

    /** The first command of a stalled node reaches the log. Those that its result causes wait again. */
    public void releaseFirst(NodeId node) {
        synchronized (lock) {
            List<Held> waitingCommands = stalled.remove(node);
            Held first = waitingCommands.remove(0);
            CompletionStage<byte[]> result = end(node).submit(first.command);
            stalled.put(node, waitingCommands);
            result.thenAccept(first.result::complete);
        }
    }

    /**
     * Commits the only waiting command of a stalled node. The other nodes apply it at once, as a leader does before its
     * followers. The stalled node applies it and receives the result when the returned task runs.
     */
    public Runnable commitBeforeSubmitterApplies(NodeId node) {
        synchronized (lock) {
            List<Held> waitingCommands = stalled.remove(node);
            assertEquals(1, waitingCommands.size());
            Held held = waitingCommands.get(0);
            lagging.add(node);
            NodeId other = states.keySet().stream()
                    .filter(each -> !each.equals(node))
                    .findFirst()
                    .orElseThrow();
            end(other).submit(held.command);
            return () -> {
                synchronized (lock) {
                    lagging.remove(node);
                    held.result.complete(catchUp(node));
                    complete();
                }
            };
        }
    }

    /** Lets a node that lags, or is isolated, apply the entries up to an earlier {@link #size}. */
    public void applyUpTo(NodeId node, int size) {
        synchronized (lock) {
            catchUp(node, size);
        }
    }

    private byte[] catchUp(NodeId node) {
        return catchUp(node, entries.size());
    }

    private byte[] catchUp(NodeId node, int size) {
        byte[] reply = new byte[0];
        for (int next = applied.get(node); next < size; next++) {
            reply = states.get(node).apply(next + 1, entries.get(next));
            applied.put(node, next + 1);
        }
        states.get(node).batchApplied();
        return reply;
    }

    /** Completes when all reachable nodes have applied the entry. */
    public CompletionStage<Void> everywhere(long index) {
        synchronized (lock) {
            Waiting wait = new Waiting(index, new CompletableFuture<>());
            waiting.add(wait);
            complete();
            return wait.done;
        }
    }

    private void complete() {
        // A completion may submit the next command, which calls this method again.
        for (Waiting wait : List.copyOf(waiting)) {
            boolean all = applied.entrySet().stream()
                    .allMatch(entry -> cut.contains(entry.getKey()) || entry.getValue() >= wait.index);
            if (all && waiting.remove(wait)) {
                wait.done.complete(null);
            }
        }
    }

    public ReplicatedLog end(NodeId self) {
        return new End(self);
    }

    private final class End implements ReplicatedLog {
        private final NodeId self;

        private End(NodeId self) {
            this.self = self;
        }

        @Override
        public CompletionStage<byte[]> submit(byte[] command) {
            synchronized (lock) {
                if (cut.contains(self)) {
                    return CompletableFuture.failedFuture(new ClusterUnavailableException("no quorum"));
                }
                if (stalled.containsKey(self)) {
                    Held held = new Held(command, new CompletableFuture<>());
                    stalled.get(self).add(held);
                    return held.result;
                }
                if (applying) {
                    // A listener's write is appended after the entry that triggered it.
                    CompletableFuture<byte[]> written = new CompletableFuture<>();
                    later.add(() -> submit(command).whenComplete((reply, failed) -> {
                        if (failed == null) {
                            written.complete(reply);
                        } else {
                            written.completeExceptionally(failed);
                        }
                    }));
                    return written;
                }
                entries.add(command);
                applying = true;
                byte[] reply = new byte[0];
                for (NodeId node : states.keySet()) {
                    if (!cut.contains(node) && (!lagging.contains(node) || node.equals(self))) {
                        byte[] own = catchUp(node);
                        reply = node.equals(self) ? own : reply;
                    }
                }
                applying = false;
                complete();
                for (Runnable next = later.poll(); next != null; next = later.poll()) {
                    next.run();
                }
                return CompletableFuture.completedFuture(reply);
            }
        }

        @Override
        public CompletionStage<Long> barrier() {
            synchronized (lock) {
                CompletableFuture<Long> done = new CompletableFuture<>();
                if (cut.contains(self)) {
                    done.completeExceptionally(new ClusterUnavailableException("no quorum"));
                } else if (stalled.containsKey(self) && !stalled.get(self).isEmpty()) {
                    // As in the real log, a barrier does not overtake the node's earlier commands.
                    List<Held> held = stalled.get(self);
                    return held.get(held.size() - 1).result.thenCompose(reply -> barrier());
                } else {
                    long index = entries.size();
                    Waiting wait = new Waiting(index, new CompletableFuture<>());
                    waiting.add(wait);
                    wait.done.thenRun(() -> done.complete(index));
                    complete();
                }
                return done;
            }
        }

        @Override
        public LogStatus status() {
            return new LogStatus(true, 1, self, entries.size(), entries.size(), System.nanoTime(), List.of(), 0);
        }

        @Override
        public ListenerRegistration onChange(Consumer<LogStatus> listener) {
            return () -> {};
        }

        @Override
        public CompletionStage<Void> join(Collection<NodeId> seeds) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletionStage<Void> remove(NodeId member) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletionStage<Void> transferLeadership() {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletionStage<Void> close() {
            return CompletableFuture.completedFuture(null);
        }
    }
}
