package org.trestle.cluster.sim;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.CommandInFlightException;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogStatus;
import org.trestle.cluster.log.ReplicatedLog;

/**
 * Gives the in-memory engine the contract of the real log for the commands of one node. They take effect in the order of
 * their submission. A command times out only while none completes. It may then still take effect, but not after a later one.
 */
public final class OrderedLog implements ReplicatedLog {
    private record Submission(
            Supplier<CompletionStage<byte[]>> send,
            CompletableFuture<byte[]> result,
            CompletableFuture<byte[]> lateResult,
            Timers.Timer deadline) {}

    private final ReplicatedLog log;
    private final Timers timers;
    private final Executor thread;
    private final Duration timeout;
    private final Deque<Submission> queue = new ArrayDeque<>();
    private final Deque<Submission> urgent = new ArrayDeque<>();
    private @Nullable Submission inFlight;
    private long heldUntilNanos;
    private long progressNanos;
    private boolean closed;

    /** @param log a log that retries a command for as long as it takes */
    public OrderedLog(ReplicatedLog log, Timers timers, Executor thread, Duration timeout) {
        this.log = log;
        this.timers = timers;
        this.thread = thread;
        this.timeout = timeout;
        progressNanos = timers.nanos();
    }

    /** Delays the next command until this time has passed. It takes effect even if its caller has seen a timeout. */
    public void hold(Duration time) {
        heldUntilNanos = timers.nanos() + time.toNanos();
    }

    private CompletableFuture<byte[]> enqueue(Deque<Submission> into, Supplier<CompletionStage<byte[]>> send) {
        CompletableFuture<byte[]> result = new CompletableFuture<>();
        if (closed) {
            fail(result);
        } else {
            into.add(new Submission(
                    send, result, new CompletableFuture<>(), timers.after(timeout, () -> expire(into, result))));
            thread.execute(this::sendNext);
        }
        return result;
    }

    private void expire(Deque<Submission> of, CompletableFuture<byte[]> result) {
        if (result.isDone()) {
            return;
        }
        long remainingNanos = progressNanos + timeout.toNanos() - timers.nanos();
        if (remainingNanos > 0) {
            timers.after(Duration.ofNanos(remainingNanos), () -> expire(of, result));
        } else if (inFlight != null && inFlight.result == result) {
            result.completeExceptionally(new CommandInFlightException(inFlight.lateResult));
        } else {
            failAll(of);
        }
    }

    private static void failAll(Deque<Submission> of) {
        List<Submission> unsent = List.copyOf(of);
        of.clear();
        for (Submission each : unsent) {
            each.deadline.cancel();
            fail(each.result);
        }
    }

    private static void fail(CompletableFuture<byte[]> result) {
        result.completeExceptionally(new ClusterUnavailableException("no quorum of the cluster answered in time"));
    }

    private void sendNext() {
        Submission next = inFlight != null ? null : urgent.isEmpty() ? queue.poll() : urgent.poll();
        if (next == null) {
            return;
        }
        inFlight = next;
        Runnable send = () -> next.send.get().whenComplete((result, failure) -> {
            next.deadline.cancel();
            progressNanos = timers.nanos();
            inFlight = null;
            thread.execute(this::sendNext);
            if (failure == null) {
                next.result.complete(result);
                next.lateResult.complete(result);
            } else {
                next.result.completeExceptionally(failure);
                next.lateResult.completeExceptionally(failure);
            }
        });
        long held = heldUntilNanos - timers.nanos();
        if (held > 0) {
            timers.after(Duration.ofNanos(held), send);
        } else {
            send.run();
        }
    }

    @Override
    public CompletionStage<byte[]> submit(byte[] command) {
        return enqueue(queue, () -> log.submit(command));
    }

    @Override
    public CompletionStage<byte[]> submitUrgent(byte[] command) {
        return enqueue(urgent, () -> log.submit(command));
    }

    @Override
    public CompletionStage<Long> barrier() {
        return enqueue(queue, () -> log.barrier().thenApply(index -> new byte[0]))
                .thenApply(done -> log.status().appliedIndex());
    }

    @Override
    public LogStatus status() {
        return log.status();
    }

    @Override
    public ListenerRegistration onChange(Consumer<LogStatus> listener) {
        return log.onChange(listener);
    }

    @Override
    public CompletionStage<Void> join(Collection<NodeId> seeds) {
        return log.join(seeds);
    }

    @Override
    public CompletionStage<Void> remove(NodeId member) {
        return log.remove(member);
    }

    @Override
    public CompletionStage<Void> transferLeadership() {
        return log.transferLeadership();
    }

    @Override
    public CompletionStage<Void> close() {
        closed = true;
        if (inFlight != null) {
            fail(inFlight.result);
            fail(inFlight.lateResult);
        }
        failAll(urgent);
        failAll(queue);
        return log.close();
    }
}
