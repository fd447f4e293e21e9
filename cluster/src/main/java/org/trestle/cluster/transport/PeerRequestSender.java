package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.EventLoop;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.transport.PeerException.Kind;

/** Sends this node's requests to one peer, in order, over one link. */
final class PeerRequestSender extends OutboundLink {

    private record PendingRequest(String subject, byte[] body, long deadline, CompletableFuture<byte[]> answer) {}

    private final Consumer<NodeId> whenSilent;
    private final Timers timers;
    private final AtomicInteger open = new AtomicInteger();
    private final Deque<PendingRequest> unsent = new ArrayDeque<>();
    private final Map<Long, PendingRequest> sent = new HashMap<>();
    private @Nullable FrameWriter outbox;
    private Timers.@Nullable Timer timer;
    private long timerDeadline;
    private long lastId;

    /**
     * {@code whenSilent} is called when the peer has stopped responding. Its connections are then probably dead, even
     * though the kernel has not reported an error.
     */
    PeerRequestSender(PeerLinkDependencies context, EventLoop loop, Peer peer, Consumer<NodeId> whenSilent) {
        super(context, loop, peer, PeerLinkType.REQUESTS);
        this.whenSilent = whenSilent;
        this.timers = context.timers.on(loop);
    }

    /** Sends a request and completes with the response. Thread-safe. */
    CompletionStage<byte[]> submit(String subject, byte[] body, Duration timeout) {
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        context().meters.request();
        if (open.incrementAndGet() > context().limits.pendingRequests()) {
            open.decrementAndGet();
            return fail(answer, Kind.UNREACHABLE, "too many requests are pending");
        }
        long deadline = context().timers.nanos() + timeout.toNanos();
        PendingRequest request = new PendingRequest(subject, body, deadline, answer);
        if (loop().inEventLoop()) {
            submit(request);
            return answer;
        }
        try {
            loop().execute(() -> submit(request));
        } catch (RejectedExecutionException stopped) {
            finish(request, Kind.UNREACHABLE, "this node is stopping");
        }
        return answer;
    }

    private void submit(PendingRequest request) {
        if (closed()) {
            finish(request, Kind.UNREACHABLE, "it is no longer a member");
            return;
        }
        FrameWriter out = outbox;
        if (out == null) {
            unsent.add(request);
            connect();
        } else {
            send(request, out);
        }
        wakeAt(request.deadline);
    }

    private void send(PendingRequest request, FrameWriter out) {
        long id = ++lastId;
        if (out.add(FrameKind.REQUEST, request.subject, id, request.body)) {
            sent.put(id, request);
        } else {
            finish(request, Kind.UNREACHABLE, "the send queue is full");
        }
    }

    @Override
    void whenUp(FrameWriter out) {
        outbox = out;
        for (PendingRequest next = unsent.poll(); next != null; next = unsent.poll()) {
            send(next, out);
        }
    }

    @Override
    void whenDown(PeerException reason) {
        outbox = null;
        List<PendingRequest> lost = new ArrayList<>(sent.values());
        sent.clear();
        List<PendingRequest> never = new ArrayList<>(unsent);
        unsent.clear();
        lost.forEach(request -> finish(request, Kind.TIMEOUT, "the connection was lost before the answer came"));
        never.forEach(request -> finish(request, reason));
        if (reason.kind() == Kind.REFUSED) {
            context().refusedListeners.forEach(listener -> listener.accept(peer().node()));
        }
    }

    @Override
    void received(FrameKind kind, long id, ByteBuf body) {
        if (kind == FrameKind.RESPONSE) {
            PendingRequest request = sent.remove(id);
            if (request != null) {
                open.decrementAndGet();
                request.answer.complete(ByteBufUtil.getBytes(body));
                cancelTimerIfIdle();
            } // A response without a pending request is ignored, because that request has timed out.
        } else if (kind == FrameKind.FAILURE) {
            PendingRequest request = sent.remove(id);
            if (request != null) {
                finish(request, Kind.FAILED, body.toString(StandardCharsets.UTF_8));
            }
        } else {
            drop("it sent a " + kind + " instead of a response");
        }
    }

    @Override
    void writabilityChanged(boolean writable) {
        // Nothing to do: requests are limited by count and size, so no caller waits for the link to become writable.
    }

    /** Cancels the timer while no request is pending, so that an idle node is not woken. */
    private void cancelTimerIfIdle() {
        Timers.Timer set = timer;
        if (set != null && sent.isEmpty() && unsent.isEmpty()) {
            set.cancel();
            timer = null;
        }
    }

    private void wakeAt(long deadline) {
        Timers.Timer set = timer;
        if (set != null) {
            if (timerDeadline - deadline <= 0) {
                return;
            }
            set.cancel();
        }
        timerDeadline = deadline;
        long wait = Math.max(0, deadline - timers.nanos());
        timer = timers.after(Duration.ofNanos(wait), () -> loop().execute(this::expire));
    }

    private void expire() {
        timer = null;
        long now = context().timers.nanos();
        boolean unanswered = expire(sent.values(), now, Kind.TIMEOUT, "no answer in time");
        expire(unsent, now, Kind.UNREACHABLE, "no connection in time");
        nextDeadline();
        OutboundConnection dial = connection();
        if (unanswered
                && dial != null
                && now - dial.lastRead() >= context().limits.silence().toNanos()) {
            drop("nothing was heard for " + context().limits.silence().toMillis() + " ms");
            whenSilent.accept(peer().node());
        }
    }

    private boolean expire(Collection<PendingRequest> requests, long now, Kind kind, String reason) {
        List<PendingRequest> late = new ArrayList<>();
        requests.removeIf(request -> request.deadline - now <= 0 && late.add(request));
        late.forEach(request -> finish(request, kind, reason));
        return !late.isEmpty();
    }

    private void nextDeadline() {
        long now = context().timers.nanos();
        long soonest = Long.MAX_VALUE;
        for (PendingRequest request : sent.values()) {
            soonest = Math.min(soonest, request.deadline - now);
        }
        for (PendingRequest request : unsent) {
            soonest = Math.min(soonest, request.deadline - now);
        }
        if (soonest != Long.MAX_VALUE) {
            wakeAt(now + soonest);
        }
    }

    private void finish(PendingRequest request, Kind kind, String reason) {
        finish(request, new PeerException(kind, kind == Kind.FAILED ? reason : peer() + ": " + reason));
    }

    private void finish(PendingRequest request, PeerException reason) {
        open.decrementAndGet();
        context().meters.requestFailed(reason.kind());
        request.answer.completeExceptionally(reason);
    }

    private CompletionStage<byte[]> fail(CompletableFuture<byte[]> answer, Kind kind, String reason) {
        context().meters.requestFailed(kind);
        answer.completeExceptionally(new PeerException(kind, peer() + ": " + reason));
        return answer;
    }
}
