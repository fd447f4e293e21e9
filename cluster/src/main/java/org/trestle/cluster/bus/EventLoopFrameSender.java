package org.trestle.cluster.bus;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.loop.MonitoredLoop;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeBus.SendResult;
import org.trestle.cluster.api.NodeId;

/**
 * Sends the frames of one event loop to other nodes, and hands undeliverable frames back to the application. Used only
 * on that event loop, unless a method says otherwise.
 */
final class EventLoopFrameSender {
    private static final Duration CHECK_INTERVAL = IncomingFrames.ACK_INTERVAL;
    private static final int CHECKS_PER_REQUEST = 10;

    /** Up to this size, copying a frame is cheaper than a composite buffer. */
    private static final int MAX_COPIED_BYTES = 4 << 10;

    private final PeerTransportNodeBus bus;
    private final EventExecutor loop;
    private final Timers timers;
    private final int lane;
    private final FrameHeader unaddressedHeader;
    private final Map<NodeId, OutgoingFrames> links = new HashMap<>();
    /**
     * Undeliverable frames that wait to be handed back to the application, which happens as soon as this node is
     * serving clients. A frame is undeliverable if it could not be sent, or if the epoch of this node or of the
     * destination ended before the frame was acknowledged.
     */
    private List<OutgoingFrames.Sent> toReturn = new ArrayList<>();

    private long toReturnBytes;

    /** The number of frames at the head of {@link #toReturn} that were added by {@link #keep}. */
    private int kept;

    private Runnable afterReturn = () -> {};
    private boolean checkScheduled;
    private boolean closed;
    private final List<Runnable> atNextCheck = new ArrayList<>();
    private int checksWhileAwaiting;
    private final List<Awaited> awaited = new ArrayList<>();

    /**
     * The nodes whose second acknowledgement is missing, or null while a frame may lack its first one or wait for its
     * return. Other threads read this. A check is scheduled unless the list is empty.
     */
    private volatile @Nullable List<NodeId> retainedFor = List.of();

    /**
     * A task that runs once other nodes have acknowledged the frames sent so far.
     *
     * @param numbers for each link, the sequence number that must be acknowledged
     * @param mustPass the nodes whose {@linkplain FrameHeader#PASSED second acknowledgement} is needed
     * @param awaitsResend whether undeliverable frames were waiting to be resent when the task was registered; if so,
     *     the task also waits until the resent frames are acknowledged
     */
    private record Awaited(
            Map<OutgoingFrames, Long> numbers, Predicate<NodeId> mustPass, boolean awaitsResend, Runnable task) {}

    EventLoopFrameSender(PeerTransportNodeBus bus, EventExecutor loop, Timers timers, int lane) {
        this.timers = timers;
        this.bus = bus;
        this.loop = loop;
        this.lane = lane;
        this.unaddressedHeader = new FrameHeader(0, 0, lane, 0, false);
    }

    EventExecutor loop() {
        return loop;
    }

    /**
     * Sends {@code frame} and takes ownership of it.
     *
     * @param keep whether to queue the frame if it cannot be sent now
     * @param onAck if not null, the receiver is asked for an immediate acknowledgement, after which this task runs
     */
    SendResult send(NodeId node, ByteBuf frame, boolean keep, @Nullable Runnable onAck) {
        long epoch = bus.epoch();
        OutgoingFrames link = link(node, epoch);
        if (link == null) {
            return keep ? returnLater(sent(node, frame, unaddressedHeader)) : refuse(frame);
        }
        if (!link.fits(frame.readableBytes(), Priority.RESERVED)) {
            return refuse(frame);
        }
        OutgoingFrames.Sent sent =
                sent(node, frame, new FrameHeader(epoch, link.receiver(), lane, link.next(), onAck != null));
        if (!link.send(sent, keep)) {
            return refuse(sent.frame());
        }
        if (onAck != null) {
            link.onLastAcknowledged(onAck);
        }
        markUnacknowledged();
        // Report congestion only for a connected link. Congestion makes the caller stop reading, which delays unrelated
        // stanzas. A disconnected link needs no such backpressure: its queue is bounded, and its frames are soon handed
        // back as undeliverable.
        return link.isWaiting() || bus.isWritable(node) ? SendResult.SENT : SendResult.CONGESTED;
    }

    /**
     * Takes ownership of {@code frame} and queues it as undeliverable, without sending it. The frame is handed back to
     * the application as soon as this node is serving clients. Returns false if the queue is full.
     */
    boolean keep(NodeId node, ByteBuf frame, long at, long position) {
        OutgoingFrames.Sent sent = new OutgoingFrames.Sent(node, tagged(frame, unaddressedHeader), at, position);
        if (returnLater(sent) != SendResult.SENT) {
            return false;
        }
        // The application has accepted this frame before the node was fenced, so it precedes those sent since.
        toReturn.add(kept++, toReturn.removeLast());
        return true;
    }

    boolean admits(NodeId node, int bytes, Priority priority) {
        OutgoingFrames link = links.get(node);
        return link == null ? bus.budget().admits(bytes, priority) : link.admits(bytes, priority);
    }

    /**
     * Runs {@code task} once, after the undeliverable frames that are now queued have been handed back to the
     * application.
     */
    void onReturned(Runnable task) {
        afterReturn = task;
    }

    private static SendResult refuse(ByteBuf frame) {
        frame.release();
        return SendResult.UNREACHABLE;
    }

    private OutgoingFrames.Sent sent(NodeId node, ByteBuf frame, FrameHeader tag) {
        return new OutgoingFrames.Sent(node, tagged(frame, tag), bus.nanos(), bus.position());
    }

    private static ByteBuf tagged(ByteBuf frame, FrameHeader tag) {
        int length = frame.readableBytes();
        ByteBuf head =
                frame.alloc().buffer(length <= MAX_COPIED_BYTES ? FrameHeader.LENGTH + length : FrameHeader.LENGTH);
        tag.write(head);
        if (length > MAX_COPIED_BYTES) {
            if (frame.capacity() > frame.writerIndex() + MAX_COPIED_BYTES) {
                // Release the unused capacity, because the budget is charged only for the readable bytes.
                frame.capacity(frame.writerIndex());
            }
            return Unpooled.wrappedBuffer(head, frame);
        }
        head.writeBytes(frame);
        frame.release();
        return head;
    }

    /**
     * Returns the link to {@code node} for the current epochs of this node and of {@code node}, or null if either of
     * them is not up.
     */
    private @Nullable OutgoingFrames link(NodeId node, long epoch) {
        OutgoingFrames known = links.get(node);
        long receiver = bus.epochOf(node);
        if (known != null && known.sender() == epoch && known.receiver() == receiver) {
            return known;
        }
        if (known != null) {
            links.remove(node);
            reclaim(known);
        }
        if (epoch == 0 || bus.isOver(node, receiver)) {
            return null;
        }
        OutgoingFrames fresh =
                new OutgoingFrames(node, epoch, receiver, bus.budget(), frame -> bus.writeToLink(node, frame));
        links.put(node, fresh);
        return fresh;
    }

    private SendResult returnLater(OutgoingFrames.Sent sent) {
        if (toReturnBytes > OutgoingFrames.MAX_UNACKNOWLEDGED_BYTES
                || !bus.budget().admits(sent.frame().readableBytes(), Priority.RESERVED)) {
            return refuse(sent.frame());
        }
        bus.budget().acquire(sent.frame());
        toReturnBytes += sent.frame().readableBytes();
        toReturn.add(sent);
        markUnacknowledged();
        return SendResult.SENT;
    }

    private void reclaim(OutgoingFrames link) {
        for (OutgoingFrames.Sent sent : link.drain()) {
            toReturnBytes += sent.frame().readableBytes();
            toReturn.add(sent);
        }
        markUnacknowledged();
    }

    private void markUnacknowledged() {
        retainedFor = null;
        scheduleCheck();
    }

    private void publishIfAcknowledged() {
        List<NodeId> nodes = new ArrayList<>();
        for (OutgoingFrames link : links.values()) {
            if (!link.isEmpty()) {
                return;
            }
            if (!link.retainsNothing()) {
                nodes.add(link.node());
            }
        }
        if (toReturn.isEmpty()) {
            retainedFor = nodes;
        }
    }

    private boolean awaitsAcknowledgement(Predicate<NodeId> mustPass) {
        List<NodeId> nodes = retainedFor;
        return nodes == null || nodes.stream().anyMatch(mustPass);
    }

    /** See {@link PeerTransportNodeBus#visitUnlessSettled}. Thread-safe. */
    boolean visitUnlessSettled(Predicate<NodeId> mustPass, Runnable visit) {
        if (!(loop instanceof MonitoredLoop monitored && monitored.isIdle())) {
            loop.execute(visit);
            return true;
        }
        if (!awaitsAcknowledgement(mustPass)) {
            return false;
        }
        monitored.lazyExecute(visit);
        if (!awaitsAcknowledgement(mustPass)) {
            // The last acknowledgement has just arrived, so nothing else may wake the loop.
            loop.execute(() -> {});
        }
        return true;
    }

    /** Runs {@code task}, on any thread, when the loop has run the tasks that it has now. Thread-safe. */
    void afterQueuedTasks(Runnable task) {
        if (loop instanceof MonitoredLoop monitored && monitored.isIdle()) {
            task.run();
        } else {
            loop.execute(task);
        }
    }

    /**
     * Runs {@code task}, on any thread, when the loop's frames are acknowledged. That includes those which it sends at the end
     * of its current iteration. Thread-safe.
     */
    void afterResultingFrames(Runnable task) {
        if (!visitUnlessSettled(node -> false, () -> loop.execute(() -> onAcknowledged(node -> false, task)))) {
            task.run();
        }
    }

    /** Handles an acknowledgement from the node. */
    void acknowledged(NodeId node, FrameHeader ack) {
        OutgoingFrames link = links.get(node);
        if (link == null || link.sender() != ack.sender() || link.receiver() != ack.receiver()) {
            return;
        }
        if ((ack.lane() & FrameHeader.PASSED) != 0) {
            link.passed(ack.number());
        } else {
            link.acknowledge(ack.number(), ack.urgent());
        }
        publishIfAcknowledged();
        checkAwaited();
    }

    void onAcknowledged(Predicate<NodeId> mustPass, Runnable task) {
        Map<OutgoingFrames, Long> numbers = new HashMap<>();
        for (OutgoingFrames link : links.values()) {
            if (!link.isEmpty() || (!link.retainsNothing() && mustPass.test(link.node()))) {
                numbers.put(link, link.next() - 1);
            }
        }
        if (numbers.isEmpty() && toReturn.isEmpty()) {
            task.run();
        } else {
            awaited.add(new Awaited(numbers, mustPass, !toReturn.isEmpty(), task));
            scheduleCheck();
        }
    }

    void requestAcknowledgements() {
        for (OutgoingFrames link : links.values()) {
            if (!link.isEmpty() && !link.isWaiting()) {
                requestAcknowledgement(link);
            }
        }
    }

    private void requestAcknowledgement(OutgoingFrames link) {
        ByteBuf request = ByteBufAllocator.DEFAULT.buffer(FrameHeader.LENGTH);
        new FrameHeader(link.sender(), link.receiver(), lane, FrameHeader.ACK_REQUEST, true).write(request);
        bus.writeToLink(link.node(), request);
        bus.flush(link.node());
    }

    /** A second acknowledgement that was lost with its connection is repeated only on request. */
    private void requestOverdueAcknowledgements() {
        for (OutgoingFrames link : links.values()) {
            if (link.isEmpty() && awaited.stream().anyMatch(each -> each.numbers.containsKey(link))) {
                requestAcknowledgement(link);
            }
        }
    }

    private void checkAwaited() {
        if (awaited.isEmpty()) {
            return;
        }
        List<Awaited> now = List.copyOf(awaited);
        awaited.clear();
        for (Awaited each : now) {
            Map<OutgoingFrames, Long> numbers = each.numbers;
            numbers.entrySet()
                    .removeIf(one -> one.getKey().acknowledged() >= one.getValue()
                            && (one.getKey().released() >= one.getValue()
                                    || !each.mustPass.test(one.getKey().node())));
            if (each.awaitsResend || numbers.keySet().stream().anyMatch(link -> links.get(link.node()) != link)) {
                // The undeliverable frames were resent; wait for their acknowledgements too.
                onAcknowledged(each.mustPass, each.task);
            } else if (numbers.isEmpty()) {
                each.task.run();
            } else {
                awaited.add(each);
            }
        }
    }

    void atNextCheck(Runnable task) {
        atNextCheck.add(task);
        if (closed) {
            runCheckTasks();
        } else {
            scheduleCheck();
        }
    }

    private void runCheckTasks() {
        atNextCheck.forEach(loop::execute);
        atNextCheck.clear();
    }

    private void scheduleCheck() {
        if (!checkScheduled) {
            checkScheduled = true;
            timers.after(
                    CHECK_INTERVAL,
                    () -> loop.execute(() -> {
                        checkScheduled = false;
                        check();
                        runCheckTasks();
                    }));
        }
    }

    /**
     * Checks the unacknowledged frames of each link. They are retransmitted if they appear to be lost, or passed to the
     * handler of returned frames if the epoch of this node or of their destination has ended.
     */
    void check() {
        reclaimEndedLinks();
        boolean waits = false;
        for (OutgoingFrames link : links.values()) {
            if (link.isOverdue(bus.nanos())) {
                handleOverdue(link);
            }
            link.check(bus.isWritable(link.node()));
            waits |= !link.retainsNothing();
        }
        returnFrames();
        publishIfAcknowledged();
        checkAwaited();
        if (!awaited.isEmpty() && ++checksWhileAwaiting % CHECKS_PER_REQUEST == 0) {
            requestOverdueAcknowledgements();
        }
        if (waits || !toReturn.isEmpty() || !awaited.isEmpty()) {
            scheduleCheck();
        }
    }

    /** The receiver may have the only other copy of these frames, so a timeout must not discard them. */
    private void handleOverdue(OutgoingFrames link) {
        if (link.isEmpty()) {
            requestAcknowledgement(link);
        }
    }

    private void reclaimEndedLinks() {
        for (OutgoingFrames link : List.copyOf(links.values())) {
            if (link.sender() != bus.epoch() || bus.isOver(link.node(), link.receiver())) {
                links.remove(link.node());
                reclaim(link);
            }
        }
    }

    /** Immediately passes the frames that were sent to lost nodes to the handler of returned frames. */
    void returnFramesNow() {
        reclaimEndedLinks();
        returnFrames();
    }

    private void returnFrames() {
        if (bus.epoch() != 0 && !toReturn.isEmpty() && bus.hasReturnHandler()) {
            List<OutgoingFrames.Sent> now = toReturn;
            toReturn = new ArrayList<>();
            toReturnBytes = 0;
            kept = 0;
            // Iterate over the old list, because the handler may resend a frame, and a resend that fails adds the frame
            // to toReturn again.
            now.forEach(this::returnFrames);
            afterReturn.run();
            afterReturn = () -> {};
        }
    }

    private void returnFrames(OutgoingFrames.Sent sent) {
        ByteBuf frame = sent.frame();
        bus.budget().release(frame);
        frame.skipBytes(FrameHeader.LENGTH);
        try {
            bus.onReturned(sent);
        } finally {
            frame.release();
        }
    }

    /** Returns whether all sent frames are acknowledged, or this node is fenced and cannot send anyway. */
    boolean isSettled() {
        return bus.epoch() == 0
                || (toReturn.isEmpty() && links.values().stream().allMatch(OutgoingFrames::isEmpty));
    }

    /** Closes the sender and returns all unacknowledged frames. */
    List<OutgoingFrames.Sent> close() {
        links.values().forEach(this::reclaim);
        links.clear();
        List<OutgoingFrames.Sent> all = new ArrayList<>();
        for (OutgoingFrames.Sent sent : toReturn) {
            bus.budget().release(sent.frame());
            if (sent.acked()) {
                sent.frame().release();
            } else {
                all.add(sent);
            }
        }
        kept = 0;
        toReturn = new ArrayList<>();
        checkScheduled = true;
        closed = true;
        runCheckTasks();
        publishIfAcknowledged();
        return all;
    }
}
