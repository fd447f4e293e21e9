package org.trestle.cluster.bus;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.NodeMemory;
import org.trestle.base.budget.Priority;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.liveness.MemberEpochView;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Implements {@link NodeBus} on top of the peer transport, whose connections batch frames and can break.
 *
 * <p>An epoch is one period during which a node serves clients; it ends, for example, when the node is declared lost.
 * Each frame's {@link FrameHeader} names the current epochs of its sender and receiver. When either epoch ends, a frame
 * that is still in flight becomes invalid. It is handed back to its sender instead of being delivered to the regular
 * receiver.
 */
public final class PeerTransportNodeBus implements NodeBus {
    private static final Logger LOG = LoggerFactory.getLogger(PeerTransportNodeBus.class);
    private static final String SUBJECT = "bus";
    private static final String ACK_SUBJECT = "bus-taken";
    private static final Duration DRAIN_CHECK_INTERVAL = Duration.ofMillis(5);
    /** How long this node reads the remaining input from a lost node. */
    private static final long MAX_DRAIN_NANOS = Duration.ofSeconds(1).toNanos();

    /**
     * The most that the time between two checks counts towards {@link #MAX_DRAIN_NANOS}. That extends the wait if this
     * host is paused and cannot read, but not if its event loops are merely busy.
     */
    private static final long MAX_DRAIN_STEP_NANOS = Duration.ofMillis(50).toNanos();

    /**
     * The minimum number of times that this node checks for remaining input from a lost node whose connections are
     * still open. After that, it stops waiting if the lost node has been silent for a second. Such a node is
     * unreachable, so waiting for {@link #MAX_DRAIN_NANOS} would gain nothing.
     */
    private static final int MIN_DRAIN_CHECKS = 20;

    private static final int DIRECT_MEMORY_PERCENT = 12;

    private final PeerTransport transport;
    private final MemberEpochView members;
    private final LongSupplier epoch;
    private final LongSupplier position;
    private final Timers timers;
    private final FrameMemoryBudget budget;
    private final Set<CompletableFuture<?>> preconditions = ConcurrentHashMap.newKeySet();
    private final Counter sent;
    private final Counter received;
    private final Counter unreachable;
    private final Counter stale;
    private final Counter repeated;
    private final Counter returned;
    private final Map<EventExecutor, EventLoopFrameSender> senders = new ConcurrentHashMap<>();
    private final Map<Integer, EventLoopFrameSender> lanes = new ConcurrentHashMap<>();
    private final AtomicInteger loops = new AtomicInteger();
    /** The number of event loops that still have to look for undeliverable frames after a node's epoch has ended. */
    private final AtomicInteger pendingChecks = new AtomicInteger();

    private final Map<NodeId, IncomingFrames> incoming = new ConcurrentHashMap<>();
    private volatile @Nullable BiConsumer<NodeId, ByteBuf> receiver;
    private volatile @Nullable BiConsumer<NodeId, ByteBuf> last;
    private volatile @Nullable Consumer<ReturnedFrame> returnHandler;
    private volatile Predicate<ByteBuf> isTerminal = frame -> false;

    /**
     * Creates a bus with the default memory limit.
     *
     * @param epoch supplies this node's epoch while it serves clients, or 0 while it must not send
     * @param position supplies the log index that this node has applied
     */
    public PeerTransportNodeBus(
            PeerTransport transport,
            MemberEpochView members,
            LongSupplier epoch,
            LongSupplier position,
            Timers timers,
            MeterRegistry metrics) {
        this(
                transport,
                members,
                epoch,
                position,
                timers,
                FrameMemoryBudget.BUS_FRAMES.configuredOr(NodeMemory.directPercent(DIRECT_MEMORY_PERCENT)),
                metrics);
    }

    /** @param maxBytes the limit of all frames that are kept for other nodes */
    PeerTransportNodeBus(
            PeerTransport transport,
            MemberEpochView members,
            LongSupplier epoch,
            LongSupplier position,
            Timers timers,
            long maxBytes,
            MeterRegistry metrics) {
        this.budget = new FrameMemoryBudget(maxBytes, metrics);
        this.transport = transport;
        this.members = members;
        this.epoch = epoch;
        this.position = position;
        this.timers = timers;
        sent = metrics.counter("cluster.bus.sent");
        received = metrics.counter("cluster.bus.received");
        unreachable = metrics.counter("cluster.bus.unreachable");
        stale = metrics.counter("cluster.bus.stale");
        repeated = metrics.counter("cluster.bus.repeated");
        returned = metrics.counter("cluster.bus.returned");
        transport.onMessage(SUBJECT, this::onFrame);
        transport.onMessage(ACK_SUBJECT, this::onAcks);
    }

    @Override
    public SendResult send(NodeId node, ByteBuf frame) {
        return send(node, frame, false);
    }

    @Override
    public boolean admits(NodeId node, int bytes, Priority priority) {
        EventLoopFrameSender sender = sender();
        return sender.loop().inEventLoop() ? sender.admits(node, bytes, priority) : budget.admits(bytes, priority);
    }

    FrameMemoryBudget budget() {
        return budget;
    }

    @Override
    public SendResult sendOrQueue(NodeId node, ByteBuf frame) {
        return send(node, frame, true);
    }

    @Override
    public SendResult sendUrgently(NodeId node, ByteBuf frame, Runnable onAck) {
        SendResult verdict = counted(sender().send(node, frame, true, onAck));
        transport.flush(node);
        return verdict;
    }

    private SendResult send(NodeId node, ByteBuf frame, boolean queueIfDown) {
        EventLoopFrameSender sender = sender();
        if (sender.loop().inEventLoop()) {
            return counted(sender.send(node, frame, queueIfDown, null));
        }
        if (!queueIfDown && (epoch() == 0 || !transport.writable(node))) {
            frame.release();
            return counted(SendResult.UNREACHABLE);
        }
        sender.loop().execute(() -> counted(sender.send(node, frame, true, null)));
        return SendResult.SENT;
    }

    @Override
    public boolean holdUntilServing(ByteBuf frame) {
        EventLoopFrameSender sender = sender();
        if (sender.loop().inEventLoop()) {
            return sender.keep(transport.self(), frame, nanos(), position());
        }
        sender.loop().execute(() -> sender.keep(transport.self(), frame, nanos(), position()));
        return true;
    }

    @Override
    public void onAcknowledged(Runnable task) {
        onReplicated(node -> false, task);
    }

    @Override
    public void onReplicated(Predicate<NodeId> mayFailTogether, Runnable task) {
        EventLoopFrameSender sender = sender();
        if (sender.loop().inEventLoop()) {
            sender.onAcknowledged(mayFailTogether, task);
        } else {
            sender.loop().execute(() -> sender.onAcknowledged(mayFailTogether, task));
        }
    }

    @Override
    public boolean visitUnlessSettled(EventExecutor loop, Predicate<NodeId> mayFailTogether, Runnable visit) {
        EventLoopFrameSender sender = senders.get(loop);
        return sender == null
                ? NodeBus.super.visitUnlessSettled(loop, mayFailTogether, visit)
                : sender.visitUnlessSettled(mayFailTogether, visit);
    }

    @Override
    public void atNextCheck(Runnable task) {
        EventLoopFrameSender sender = sender();
        if (sender.loop().inEventLoop()) {
            sender.atNextCheck(task);
        } else {
            task.run();
        }
    }

    @Override
    public void requestAcknowledgements() {
        EventLoopFrameSender sender = sender();
        if (sender.loop().inEventLoop()) {
            sender.requestAcknowledgements();
        } else {
            sender.loop().execute(sender::requestAcknowledgements);
        }
    }

    /**
     * Runs {@code task} once other nodes have acknowledged the frames of all event loops, whereas
     * {@link #onAcknowledged} covers only one loop. The wait includes frames that are sent in reaction to the frames
     * received so far.
     *
     * <p>There are two passes over the loops. The first lets each received frame reach its recipient's loop. The second
     * waits for the resulting frames. Neither wakes an idle loop.
     */
    private void onAllAcknowledged(Runnable task) {
        onAll(EventLoopFrameSender::afterQueuedTasks, () -> onAll(EventLoopFrameSender::afterResultingFrames, task));
    }

    @Override
    @SuppressWarnings("CollectionUndefinedEquality") // The stages are compared by identity.
    public void keepAtSendersUntil(CompletionStage<?> processable) {
        CompletableFuture<?> stage = processable.toCompletableFuture();
        preconditions.add(stage);
        stage.whenComplete((result, failure) -> preconditions.remove(stage));
    }

    private void whenProcessable(Runnable task) {
        CompletableFuture.allOf(preconditions.toArray(CompletableFuture<?>[]::new))
                .whenComplete((result, failure) -> task.run());
    }

    private void onAll(BiConsumer<EventLoopFrameSender, Runnable> work, Runnable task) {
        List<EventLoopFrameSender> all = List.copyOf(lanes.values());
        AtomicInteger remaining = new AtomicInteger(all.size() + 1);
        Runnable onAck = () -> {
            if (remaining.decrementAndGet() == 0) {
                task.run();
            }
        };
        all.forEach(sender -> work.accept(sender, onAck));
        onAck.run();
    }

    @Override
    public void returnFramesNow() {
        EventLoopFrameSender sender = sender();
        if (sender.loop().inEventLoop()) {
            sender.returnFramesNow();
        }
    }

    @Override
    public void flush(NodeId node) {
        transport.flush(node);
    }

    @Override
    public EventExecutor loop() {
        return transport.loop();
    }

    private SendResult counted(SendResult verdict) {
        (verdict == SendResult.UNREACHABLE ? unreachable : sent).increment();
        return verdict;
    }

    @Override
    public void addLoop(EventExecutor loop) {
        senderOf(loop);
    }

    private EventLoopFrameSender sender() {
        return senderOf(transport.loop());
    }

    private EventLoopFrameSender senderOf(EventExecutor loop) {
        EventLoopFrameSender known = senders.get(loop);
        return known != null ? known : senders.computeIfAbsent(loop, this::fresh);
    }

    private EventLoopFrameSender fresh(EventExecutor loop) {
        int lane = loops.getAndIncrement();
        EventLoopFrameSender sender =
                new EventLoopFrameSender(this, loop, loop instanceof EventLoop ? timers.on(loop) : timers, lane);
        lanes.put(lane, sender);
        return sender;
    }

    @Override
    public void onWritable(NodeId node, Runnable task) {
        transport.onWritable(node, task);
    }

    @Override
    public void receive(BiConsumer<NodeId, ByteBuf> to) {
        receiver = to;
    }

    @Override
    public void setTerminalFrames(Predicate<ByteBuf> isTerminal) {
        this.isTerminal = isTerminal;
    }

    @Override
    public void receiveLate(BiConsumer<NodeId, ByteBuf> to) {
        last = to;
    }

    @Override
    public void whenDrained(NodeId node, Runnable task) {
        awaitSilence(node, 0, 0, task);
    }

    private void awaitSilence(NodeId node, int checks, long waitedNanos, Runnable task) {
        long now = nanos();
        boolean isCutOff = checks >= MIN_DRAIN_CHECKS && now - transport.lastHeard(node) > MAX_DRAIN_NANOS;
        if (!transport.hasInboundLink(node) || isCutOff || waitedNanos >= MAX_DRAIN_NANOS) {
            task.run();
        } else {
            after(
                    DRAIN_CHECK_INTERVAL,
                    () -> awaitSilence(
                            node, checks + 1, waitedNanos + Math.min(nanos() - now, MAX_DRAIN_STEP_NANOS), task));
        }
    }

    @Override
    public void onReturned(@Nullable Consumer<ReturnedFrame> to) {
        returnHandler = to;
    }

    /**
     * Returns unacknowledged frames to their senders now, instead of at the next periodic check, if the epoch of their
     * source or destination node has ended. Call it when a node's epoch begins or ends.
     */
    public void checkEpochs() {
        for (EventLoopFrameSender sender : lanes.values()) {
            pendingChecks.incrementAndGet();
            sender.loop().execute(() -> {
                try {
                    sender.check();
                } finally {
                    pendingChecks.decrementAndGet();
                }
            });
        }
    }

    @Override
    public boolean hasPendingReturns() {
        return pendingChecks.get() > 0;
    }

    private void onFrame(NodeId from, ByteBuf frame) {
        BiConsumer<NodeId, ByteBuf> to = receiver;
        if (to == null) {
            // The XMPP server has not started, and may never do so. Without an acknowledgement, the sender would stop
            // acknowledging its clients' stanzas.
            to = (node, discarded) -> {};
        }
        if (frame.readableBytes() < FrameHeader.LENGTH) {
            stale.increment();
            return;
        }
        FrameHeader tag = FrameHeader.read(frame);
        BiConsumer<NodeId, ByteBuf> toLast = last;
        if (tag.receiver() != epoch()) {
            stale.increment();
        } else if (members.ended(from, tag.sender())) {
            if (toLast == null || !incoming(from).receive(tag, frame, false, toLast)) {
                stale.increment();
            }
        } else if (incoming(from).receive(tag, frame, isTerminal.test(frame), to)) {
            received.increment();
        } else if (tag.number() != FrameHeader.ACK_REQUEST) {
            repeated.increment();
        }
    }

    private IncomingFrames incoming(NodeId from) {
        IncomingFrames known = incoming.get(from);
        return known != null
                ? known
                : incoming.computeIfAbsent(
                        from,
                        node -> new IncomingFrames(
                                node,
                                timers,
                                acks -> transport.send(node, ACK_SUBJECT, acks),
                                this::whenProcessable,
                                this::onAllAcknowledged));
    }

    private void onAcks(NodeId from, ByteBuf acks) {
        while (acks.readableBytes() >= FrameHeader.LENGTH) {
            FrameHeader ack = FrameHeader.read(acks);
            EventLoopFrameSender sender = lanes.get(ack.lane() & ~FrameHeader.PASSED);
            if (sender != null) {
                sender.loop().execute(() -> sender.acknowledged(from, ack));
            }
        }
    }

    long epoch() {
        return epoch.getAsLong();
    }

    long epochOf(NodeId node) {
        return members.epoch(node);
    }

    boolean isOver(NodeId node, long epoch) {
        return epoch == 0 || members.ended(node, epoch);
    }

    boolean isWritable(NodeId node) {
        return transport.writable(node);
    }

    boolean writeToLink(NodeId node, ByteBuf frame) {
        return transport.send(node, SUBJECT, frame);
    }

    boolean hasReturnHandler() {
        return returnHandler != null;
    }

    long nanos() {
        return timers.nanos();
    }

    long position() {
        return position.getAsLong();
    }

    void after(Duration delay, Runnable task) {
        timers.after(delay, task);
    }

    void onReturned(OutgoingFrames.Sent sent) {
        Consumer<ReturnedFrame> to = returnHandler;
        returned.increment();
        if (to == null) {
            return;
        }
        try {
            to.accept(new ReturnedFrame(sent.node(), sent.frame(), at(sent), sent.position(), sent.acked()));
        } catch (RuntimeException failed) {
            LOG.error("node={} the handler of a returned frame failed", sent.node(), failed);
        }
    }

    /**
     * Completes when other nodes have acknowledged all sent frames, or after {@code timeout}. This prevents a graceful
     * shutdown from losing stanzas that the node has accepted.
     */
    public CompletionStage<Void> settled(Duration timeout) {
        long end = nanos() + timeout.toNanos();
        return CompletableFuture.allOf(lanes.values().stream()
                .map(sender -> {
                    CompletableFuture<Void> settled = new CompletableFuture<>();
                    awaitSettled(sender, end, settled);
                    return settled;
                })
                .toArray(CompletableFuture[]::new));
    }

    private void awaitSettled(EventLoopFrameSender sender, long end, CompletableFuture<Void> settled) {
        sender.loop().execute(() -> {
            if (sender.isSettled() || nanos() - end >= 0) {
                settled.complete(null);
            } else {
                after(IncomingFrames.ACK_INTERVAL, () -> awaitSettled(sender, end, settled));
            }
        });
    }

    /**
     * Loads the unacknowledged frames that this node saved when it last stopped. They are passed to the handler of
     * returned frames once this node serves clients.
     *
     * @param files a serial executor for file I/O
     */
    public void resume(UnacknowledgedFrameStore held, Executor files) {
        files.execute(() -> {
            List<UnacknowledgedFrameStore.Held> frames = held.read();
            if (!frames.isEmpty()) {
                EventLoopFrameSender sender = sender();
                sender.loop().execute(() -> {
                    frames.forEach(each -> sender.keep(
                            each.node(), Unpooled.wrappedBuffer(each.frame()), nanos(each.at()), each.position()));
                    sender.onReturned(() -> files.execute(held::forget));
                });
            }
        });
    }

    private long nanos(Instant at) {
        return timers.nanos() - Math.max(0, Duration.between(at, timers.now()).toNanos());
    }

    /** Stops sending and returning frames, and saves the unacknowledged ones in {@code held} using {@code files}. */
    public CompletionStage<Void> close(UnacknowledgedFrameStore held, Executor files) {
        returnHandler = null;
        Queue<UnacknowledgedFrameStore.Held> remaining = new ConcurrentLinkedQueue<>();
        return CompletableFuture.allOf(lanes.values().stream()
                        .map(sender -> CompletableFuture.runAsync(
                                () -> sender.close().forEach(sent -> remaining.add(held(sent))), sender.loop()))
                        .toArray(CompletableFuture[]::new))
                .thenRunAsync(
                        () -> held.write(remaining.stream()
                                .sorted(Comparator.comparing(UnacknowledgedFrameStore.Held::at))
                                .toList()),
                        files);
    }

    private UnacknowledgedFrameStore.Held held(OutgoingFrames.Sent sent) {
        ByteBuf frame = sent.frame().skipBytes(FrameHeader.LENGTH);
        try {
            return new UnacknowledgedFrameStore.Held(
                    sent.node(), ByteBufUtil.getBytes(frame), at(sent), sent.position());
        } finally {
            frame.release();
        }
    }

    private Instant at(OutgoingFrames.Sent sent) {
        return timers.now().minusNanos(Math.max(0, timers.nanos() - sent.at()));
    }
}
