package org.trestle.cluster.bus;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.NodeMemory;
import org.trestle.cluster.budget.Priority;
import org.trestle.cluster.liveness.MemberView;
import org.trestle.cluster.time.Timers;
import org.trestle.cluster.transport.PeerTransport;

/**
 * Implements the node bus on the peer transport, whose links batch frames and can break. Each frame has a {@link Tag}
 * and is valid only in the epochs of sender and receiver for which it was sent. A node that was declared lost therefore
 * can neither send nor receive frames that have been returned to their senders.
 */
public final class TransportBus implements NodeBus {
    private static final Logger LOG = LoggerFactory.getLogger(TransportBus.class);
    private static final String SUBJECT = "bus";
    private static final String TAKEN = "bus-taken";
    private static final Duration LOOK = Duration.ofMillis(5);
    /**
     * Number of checks whether a lost node's connections have drained. They take one second, or longer on a paused
     * host, which does not read its input either.
     */
    private static final int LOOKS = 200;

    /**
     * Number of checks for a node that has already been silent for that second. Its connections stay open but carry
     * nothing.
     */
    private static final int FEW_LOOKS = 20;

    private static final int DIRECT_MEMORY_PERCENT = 12;

    private final PeerTransport transport;
    private final MemberView members;
    private final LongSupplier epoch;
    private final LongSupplier position;
    private final Timers timers;
    private final FrameBudget budget;
    private final Counter sent;
    private final Counter received;
    private final Counter unreachable;
    private final Counter stale;
    private final Counter repeated;
    private final Counter returned;
    private final Map<EventExecutor, LoopSender> senders = new ConcurrentHashMap<>();
    private final Map<Integer, LoopSender> lanes = new ConcurrentHashMap<>();
    private final AtomicInteger loops = new AtomicInteger();
    /** The number of event loops that have not checked their frames since an epoch ended. */
    private final AtomicInteger owing = new AtomicInteger();

    private final Map<NodeId, IncomingFrames> incoming = new ConcurrentHashMap<>();
    private volatile @Nullable BiConsumer<NodeId, ByteBuf> receiver;
    private volatile @Nullable BiConsumer<NodeId, ByteBuf> last;
    private volatile @Nullable Consumer<Returned> taker;

    /**
     * @param epoch this node's epoch while it serves, or 0 while it must not send
     * @param position the log index that this node has applied
     */
    public TransportBus(
            PeerTransport transport,
            MemberView members,
            LongSupplier epoch,
            LongSupplier position,
            Timers timers,
            MeterRegistry metrics) {
        this(transport, members, epoch, position, timers, NodeMemory.directPercent(DIRECT_MEMORY_PERCENT), metrics);
    }

    /** @param maxBytes the limit of all frames that are kept for other nodes */
    TransportBus(
            PeerTransport transport,
            MemberView members,
            LongSupplier epoch,
            LongSupplier position,
            Timers timers,
            long maxBytes,
            MeterRegistry metrics) {
        this.budget = new FrameBudget(maxBytes, metrics);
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
        transport.onTold(SUBJECT, this::told);
        transport.onTold(TAKEN, this::taken);
    }

    @Override
    public Verdict send(NodeId node, ByteBuf frame) {
        return send(node, frame, false);
    }

    @Override
    public boolean admits(NodeId node, int bytes, Priority priority) {
        LoopSender sender = sender();
        return sender.loop().inEventLoop() ? sender.admits(node, bytes, priority) : budget.admits(bytes, priority);
    }

    FrameBudget budget() {
        return budget;
    }

    @Override
    public Verdict sendOrKeep(NodeId node, ByteBuf frame) {
        return send(node, frame, true);
    }

    @Override
    public Verdict sendUrgently(NodeId node, ByteBuf frame, Runnable had) {
        Verdict verdict = counted(sender().send(node, frame, true, had));
        transport.flush(node);
        return verdict;
    }

    private Verdict send(NodeId node, ByteBuf frame, boolean keep) {
        LoopSender sender = sender();
        if (sender.loop().inEventLoop()) {
            return counted(sender.send(node, frame, keep, null));
        }
        if (!keep && (epoch() == 0 || !transport.writable(node))) {
            frame.release();
            return counted(Verdict.UNREACHABLE);
        }
        sender.loop().execute(() -> counted(sender.send(node, frame, true, null)));
        return Verdict.SENT;
    }

    @Override
    public boolean keep(ByteBuf frame) {
        LoopSender sender = sender();
        if (sender.loop().inEventLoop()) {
            return sender.keep(transport.self(), frame, nanos(), position());
        }
        sender.loop().execute(() -> sender.keep(transport.self(), frame, nanos(), position()));
        return true;
    }

    @Override
    public void onHad(Runnable task) {
        LoopSender sender = sender();
        if (sender.loop().inEventLoop()) {
            sender.onHad(task);
        } else {
            sender.loop().execute(() -> sender.onHad(task));
        }
    }

    /**
     * Like {@link #onHad}, but for all event loops and including the output caused by the frames received so far. That
     * takes two passes, because a frame moves to its recipient's loop, which sends at the end of its iteration.
     */
    private void onAllHad(Runnable task) {
        onAll(
                (sender, done) -> done.run(),
                () -> onAll((sender, done) -> sender.loop().execute(() -> sender.onHad(done)), task));
    }

    private void onAll(BiConsumer<LoopSender, Runnable> work, Runnable task) {
        List<LoopSender> all = List.copyOf(lanes.values());
        AtomicInteger left = new AtomicInteger(all.size() + 1);
        Runnable had = () -> {
            if (left.decrementAndGet() == 0) {
                task.run();
            }
        };
        all.forEach(sender -> sender.loop().execute(() -> work.accept(sender, had)));
        had.run();
    }

    @Override
    public void giveBackNow() {
        LoopSender sender = sender();
        if (sender.loop().inEventLoop()) {
            sender.giveBackNow();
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

    private Verdict counted(Verdict verdict) {
        (verdict == Verdict.UNREACHABLE ? unreachable : sent).increment();
        return verdict;
    }

    private LoopSender sender() {
        EventExecutor loop = transport.loop();
        LoopSender known = senders.get(loop);
        return known != null ? known : senders.computeIfAbsent(loop, this::fresh);
    }

    private LoopSender fresh(EventExecutor loop) {
        int lane = loops.getAndIncrement();
        LoopSender sender = new LoopSender(this, loop, lane);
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
    public void receiveLast(BiConsumer<NodeId, ByteBuf> to) {
        last = to;
    }

    @Override
    public void whenSilent(NodeId node, Runnable task) {
        awaitSilence(node, LOOKS, task);
    }

    private void awaitSilence(NodeId node, int looks, Runnable task) {
        boolean isCutOff = LOOKS - looks >= FEW_LOOKS && nanos() - transport.lastHeard(node) > LOOKS * LOOK.toNanos();
        if (!transport.hears(node) || isCutOff || looks == 0) {
            task.run();
        } else {
            after(LOOK, () -> awaitSilence(node, looks - 1, task));
        }
    }

    @Override
    public void giveBack(@Nullable Consumer<Returned> to) {
        taker = to;
    }

    /** Called when a node's epoch begins or ends, to return its frames now instead of at the next periodic check. */
    public void look() {
        for (LoopSender sender : lanes.values()) {
            owing.incrementAndGet();
            sender.loop().execute(() -> {
                try {
                    sender.look();
                } finally {
                    owing.decrementAndGet();
                }
            });
        }
    }

    @Override
    public boolean owes() {
        return owing.get() > 0;
    }

    private void told(NodeId from, ByteBuf frame) {
        BiConsumer<NodeId, ByteBuf> to = receiver;
        if (to == null || frame.readableBytes() < Tag.LENGTH) {
            stale.increment();
            return;
        }
        Tag tag = Tag.read(frame);
        BiConsumer<NodeId, ByteBuf> toLast = last;
        if (tag.receiver() != epoch()) {
            stale.increment();
        } else if (members.ended(from, tag.sender())) {
            if (toLast == null || !incoming(from).take(tag, frame, toLast)) {
                stale.increment();
            }
        } else if (incoming(from).take(tag, frame, to)) {
            received.increment();
        } else {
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
                                node, timers, words -> transport.tell(node, TAKEN, words), this::onAllHad));
    }

    private void taken(NodeId from, ByteBuf words) {
        while (words.readableBytes() >= Tag.LENGTH) {
            Tag word = Tag.read(words);
            LoopSender sender = lanes.get(word.lane() & ~Tag.PASSED);
            if (sender != null) {
                sender.loop().execute(() -> sender.acknowledged(from, word));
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

    boolean tell(NodeId node, ByteBuf frame) {
        return transport.tell(node, SUBJECT, frame);
    }

    boolean hasTaker() {
        return taker != null;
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

    void giveBack(Outgoing.Sent sent) {
        Consumer<Returned> to = taker;
        returned.increment();
        if (to == null) {
            return;
        }
        try {
            to.accept(new Returned(sent.node(), sent.frame(), at(sent), sent.position(), sent.had()));
        } catch (RuntimeException failed) {
            LOG.error("node={} the handler of a returned frame failed", sent.node(), failed);
        }
    }

    /**
     * Completes when other nodes have acknowledged all sent frames, or after {@code patience}. This prevents a graceful
     * shutdown from losing stanzas that the node has accepted.
     */
    public CompletionStage<Void> settled(Duration patience) {
        long end = nanos() + patience.toNanos();
        return CompletableFuture.allOf(lanes.values().stream()
                .map(sender -> {
                    CompletableFuture<Void> settled = new CompletableFuture<>();
                    awaitSettled(sender, end, settled);
                    return settled;
                })
                .toArray(CompletableFuture[]::new));
    }

    private void awaitSettled(LoopSender sender, long end, CompletableFuture<Void> settled) {
        sender.loop().execute(() -> {
            if (sender.isSettled() || nanos() - end >= 0) {
                settled.complete(null);
            } else {
                after(IncomingFrames.PAUSE, () -> awaitSettled(sender, end, settled));
            }
        });
    }

    /**
     * Returns the frames that a previous process of this node saved, once this node serves.
     *
     * @param files a serial executor
     */
    public void resume(HeldFrames held, Executor files) {
        files.execute(() -> {
            List<HeldFrames.Held> frames = held.read();
            if (!frames.isEmpty()) {
                LoopSender sender = sender();
                sender.loop().execute(() -> {
                    frames.forEach(each -> sender.keep(
                            each.node(), Unpooled.wrappedBuffer(each.frame()), nanos(each.at()), each.position()));
                    sender.onGivenBack(() -> files.execute(held::forget));
                });
            }
        });
    }

    private long nanos(Instant at) {
        return timers.nanos() - Math.max(0, Duration.between(at, timers.now()).toNanos());
    }

    /** Stops sending and returning frames, and saves the unacknowledged ones in {@code held} using {@code files}. */
    public CompletionStage<Void> close(HeldFrames held, Executor files) {
        taker = null;
        Queue<HeldFrames.Held> left = new ConcurrentLinkedQueue<>();
        return CompletableFuture.allOf(lanes.values().stream()
                        .map(sender -> CompletableFuture.runAsync(
                                () -> sender.close().forEach(sent -> left.add(held(sent))), sender.loop()))
                        .toArray(CompletableFuture[]::new))
                .thenRunAsync(
                        () -> held.write(left.stream()
                                .sorted(Comparator.comparing(HeldFrames.Held::at))
                                .toList()),
                        files);
    }

    private HeldFrames.Held held(Outgoing.Sent sent) {
        ByteBuf frame = sent.frame().skipBytes(Tag.LENGTH);
        try {
            return new HeldFrames.Held(sent.node(), ByteBufUtil.getBytes(frame), at(sent), sent.position());
        } finally {
            frame.release();
        }
    }

    private Instant at(Outgoing.Sent sent) {
        return timers.now().minusNanos(Math.max(0, timers.nanos() - sent.at()));
    }
}
