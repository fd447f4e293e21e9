package org.trestle.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;

/** The in-memory bus of one node of a {@link TestCluster}, with switches that inject faults. */
public abstract class TestNodeBus implements NodeBus {
    /** The bytes in flight on a link at which its senders are paused. */
    private static final int CONGESTED_BYTES = 256 * 1024;

    public final NodeId id;

    public final List<EventLoop> lanes;

    private final List<Runnable> waitingForWritable = new CopyOnWriteArrayList<>();

    private volatile BiConsumer<NodeId, ByteBuf> receiver = (node, frame) -> {};
    private volatile BiConsumer<NodeId, ByteBuf> lateReceiver = (node, frame) -> {};

    private final AtomicLong inFlightBytes = new AtomicLong();

    private final List<Runnable> jam = new ArrayList<>();

    private boolean jammed;

    private volatile Consumer<ReturnedFrame> returnHandler = back -> {};

    private final List<ReturnedFrame> unacknowledged = new CopyOnWriteArrayList<>();

    public volatile boolean dead;

    /** Whether barriers on this node never complete, as if its peers had stopped acknowledging frames. */
    public volatile boolean barriersBlocked;

    /** Whether this node's standby has stopped acknowledging replication frames. */
    public volatile boolean standbyAcksBlocked;

    /**
     * Whether this node keeps delivered frames as unacknowledged, so that they are returned if their destination is
     * lost.
     */
    public volatile boolean keepsDeliveredFrames;

    /** Whether those frames are marked as acknowledged, as the real bus marks every frame that a barrier has covered. */
    public volatile boolean marksDeliveredFrames;

    /** Selects the outgoing frames that are silently dropped. */
    public volatile Predicate<ByteBuf> dropsFrames = frame -> false;

    /** Whether frames for dead nodes are returned only by {@link #returnFramesNow}, including those sent after the loss. */
    public volatile boolean returnsOnRequest;

    /** Whether this node acts as if dropped frames were acknowledged, like one that has given up on its standby. */
    public volatile boolean continuesWithoutStandby;

    /** Completes when this node gets the second acknowledgements from the nodes that it names. */
    public volatile CompletableFuture<Void> secondAcks = CompletableFuture.completedFuture(null);

    /** Completes when the last frames of a lost node may count as having arrived. */
    public volatile CompletableFuture<Void> lastFrames = CompletableFuture.completedFuture(null);

    public volatile boolean cutOff;

    volatile boolean congested;

    private final AtomicLong frames;

    /** The numbers of the frames that this node has sent and that have neither arrived nor been returned. */
    private final NavigableSet<Long> inFlight = new TreeSet<>();

    /** The tasks that wait for the frames up to a number. Guarded by {@link #inFlight}, like {@link #lastNumber}. */
    private final List<Barrier> barriers = new ArrayList<>();

    private final Map<ReturnedFrame, Long> numbersOfUndelivered = new IdentityHashMap<>();

    private long lastNumber;
    public volatile CompletableFuture<Void> processable = CompletableFuture.completedFuture(null);

    private record Barrier(long number, EventExecutor loop, Runnable task) {}

    /** @param frames counts the frames that the whole cluster has sent */
    TestNodeBus(NodeId id, List<EventLoop> lanes, AtomicLong frames) {
        this.id = id;
        this.lanes = lanes;
        this.frames = frames;
    }

    abstract TestNodeBus other(NodeId node);

    /** Keeps a frame from overtaking the log entry that has caused it. A test that wants that makes a node lag. */
    abstract void awaitCurrentEntry();

    @Override
    public abstract EventExecutor loop();

    /** Stamps a frame with the current time and log index, for the case that it is returned to this node. */
    abstract ReturnedFrame returned(NodeId destination, ByteBuf frame);

    public void congested(boolean now) {
        congested = now;
        if (!now) {
            wakeWaiting();
        }
    }

    /** Holds back the frames that other nodes send to this one, or releases them in order. */
    public void jammed(boolean now) {
        synchronized (jam) {
            jammed = now;
            if (!now) {
                jam.forEach(Runnable::run);
                jam.clear();
            }
        }
    }

    /** Receives a frame that was delayed, whatever has become of its sender since. */
    public void receiveDelayed(NodeId from, ByteBuf frame) {
        lanes.get(0).submit(() -> receiver.accept(from, frame)).syncUninterruptibly();
    }

    /** Receives a frame as the real bus does after its sender was declared lost. */
    public void receiveFromLostNode(NodeId from, ByteBuf frame) {
        lanes.get(0).submit(() -> lateReceiver.accept(from, frame)).syncUninterruptibly();
    }

    private void arriving(Runnable arrival) {
        synchronized (jam) {
            if (jammed) {
                jam.add(arrival);
            } else {
                arrival.run();
            }
        }
    }

    private void wakeWaiting() {
        for (Runnable task : waitingForWritable) {
            if (waitingForWritable.remove(task)) {
                task.run();
            }
        }
    }

    /** Frees the frames that were kept for a return which did not happen. */
    public void releaseUnacknowledged() {
        unacknowledged.stream()
                .filter(unacknowledged::remove)
                .forEach(back -> back.frame().release());
    }

    /** Returns the unacknowledged frames that this node has sent to the lost node. */
    public void onReturned(NodeId lost) {
        if (!returnsOnRequest) {
            returnFrames(lost);
        }
    }

    @Override
    public void returnFramesNow() {
        if (returnsOnRequest) {
            unacknowledged.stream()
                    .map(ReturnedFrame::node)
                    .distinct()
                    .filter(node -> other(node).dead)
                    .forEach(this::returnFrames);
        }
    }

    private void returnFrames(NodeId lost) {
        for (ReturnedFrame back : unacknowledged) {
            if (back.node().equals(lost) && unacknowledged.remove(back)) {
                Long number;
                synchronized (inFlight) {
                    number = numbersOfUndelivered.remove(back);
                }
                returnHandler.accept(back);
                back.frame().release();
                if (number != null) {
                    settle(number, true);
                }
            }
        }
    }

    @Override
    public void onReturned(@Nullable Consumer<ReturnedFrame> to) {
        returnHandler = to == null ? back -> {} : to;
    }

    /** Keeps the frame until the test has it returned, regardless of whether this node is serving. */
    @Override
    public boolean holdUntilServing(ByteBuf frame) {
        unacknowledged.add(returned(id, frame));
        return true;
    }

    @Override
    public SendResult sendOrQueue(NodeId node, ByteBuf frame) {
        if (dead || !other(node).dead) {
            return send(node, frame);
        }
        return keepUndelivered(node, frame);
    }

    /** Keeps a frame that will never arrive. It holds up the barriers until it is returned. */
    public SendResult keepUndelivered(NodeId node, ByteBuf frame) {
        ReturnedFrame back = returned(node, frame);
        synchronized (inFlight) {
            numbersOfUndelivered.put(back, nextNumber());
        }
        unacknowledged.add(back);
        return SendResult.SENT;
    }

    private void keepUntil(CompletionStage<?> stage, ReturnedFrame back) {
        unacknowledged.add(back);
        stage.whenComplete((result, failure) -> {
            if (unacknowledged.remove(back)) {
                back.frame().release();
            }
        });
    }

    private long nextNumber() {
        synchronized (inFlight) {
            inFlight.add(++lastNumber);
            return lastNumber;
        }
    }

    /** Completes the barriers that waited for a frame. After a return, they also wait for the frames that replace it. */
    private void settle(long number, boolean wasReturned) {
        List<Barrier> passed = new ArrayList<>();
        synchronized (inFlight) {
            inFlight.remove(number);
            if (wasReturned) {
                barriers.replaceAll(each -> new Barrier(lastNumber, each.loop, each.task));
            }
            barriers.removeIf(each -> inFlight.floor(each.number) == null && passed.add(each));
        }
        passed.forEach(each -> execute(each.loop, each.task));
    }

    private static void execute(EventExecutor loop, Runnable task) {
        if (!loop.isShuttingDown()) {
            loop.execute(task);
        }
    }

    @Override
    public SendResult sendUrgently(NodeId node, ByteBuf frame, Runnable acknowledged) {
        if (!dead && other(node).dead) {
            return keepUndelivered(node, frame);
        }
        EventExecutor loop = loop();
        return send(node, frame, standbyAcksBlocked ? () -> {} : () -> execute(loop, acknowledged));
    }

    @Override
    public SendResult send(NodeId node, ByteBuf frame) {
        return send(node, frame, () -> {});
    }

    private SendResult send(NodeId node, ByteBuf frame, Runnable onArrival) {
        TestNodeBus target = other(node);
        if (dropsFrames.test(frame)) {
            frame.release();
            if (continuesWithoutStandby) {
                onArrival.run();
            }
            return SendResult.SENT;
        }
        if (target.cutOff) {
            return keepUndelivered(node, frame);
        }
        if (dead || target.dead) {
            frame.release();
            return SendResult.UNREACHABLE;
        }
        if (keepsDeliveredFrames) {
            ReturnedFrame kept = returned(node, frame.copy());
            unacknowledged.add(new ReturnedFrame(node, kept.frame(), kept.at(), kept.position(), marksDeliveredFrames));
        } else if (!target.processable.isDone()) {
            keepUntil(target.processable, returned(node, frame.copy()));
        }
        frames.incrementAndGet();
        long number = nextNumber();
        int size = frame.readableBytes();
        long waiting = inFlightBytes.addAndGet(size);
        EventLoop lane = target.lanes.get(Math.floorMod(Thread.currentThread().hashCode(), 2));
        target.arriving(() -> lane.execute(() -> {
            target.awaitCurrentEntry();
            if (!target.dead) {
                target.receiver.accept(id, frame);
                onArrival.run();
            }
            frame.release();
            settle(number, false);
            if (inFlightBytes.addAndGet(-size) < CONGESTED_BYTES && !congested) {
                wakeWaiting();
            }
        }));
        return congested || waiting > CONGESTED_BYTES ? SendResult.CONGESTED : SendResult.SENT;
    }

    @Override
    public void onWritable(NodeId node, Runnable task) {
        waitingForWritable.add(task);
        if (!congested && inFlightBytes.get() < CONGESTED_BYTES) {
            wakeWaiting();
        }
    }

    @Override
    public void onAcknowledged(Runnable task) {
        if (barriersBlocked) {
            return;
        }
        synchronized (inFlight) {
            if (!inFlight.isEmpty()) {
                barriers.add(new Barrier(lastNumber, loop(), task));
                return;
            }
        }
        task.run();
    }

    @Override
    public void onReplicated(Predicate<NodeId> mayFailTogether, Runnable task) {
        EventExecutor loop = loop();
        onAcknowledged(secondAcks.isDone() ? task : () -> secondAcks.thenRunAsync(task, loop));
    }

    @Override
    public void keepAtSendersUntil(CompletionStage<?> stage) {
        processable = CompletableFuture.allOf(processable, stage.toCompletableFuture());
    }

    /** Only {@link #returnsOnRequest} leaves frames for lost nodes waiting, and they then wait for an explicit request. */
    @Override
    public boolean hasPendingReturns() {
        return false;
    }

    /** This bus has no epochs, so the regular receiver also gets the frames of a lost node. */
    @Override
    public void receiveLate(BiConsumer<NodeId, ByteBuf> late) {
        lateReceiver = late;
    }

    @Override
    public void whenDrained(NodeId node, Runnable task) {
        lastFrames.thenRun(() ->
                arriving(() -> lanes.get(0).execute(() -> lanes.get(1).execute(task))));
    }

    @Override
    public void receive(BiConsumer<NodeId, ByteBuf> receiver) {
        this.receiver = receiver;
    }
}
