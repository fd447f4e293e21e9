package org.trestle.cluster.bus;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.NodeId;

/**
 * Receives the frames from one node and delivers each frame once and in order, whichever connection it arrives on.
 * Thread-safe.
 *
 * <p>Acknowledgements are batched. They are sent every {@link #ACK_INTERVAL}, after a large amount of data, or
 * immediately for an urgent frame. A {@linkplain FrameHeader#PASSED second acknowledgement} tells the sender that the
 * frames have been processed. It is sent once other nodes have acknowledged the frames that this node sent as a result.
 * A frame that has no such results gets both acknowledgements together, unless an earlier frame still awaits its second.
 */
final class IncomingFrames {
    static final Duration ACK_INTERVAL = Duration.ofMillis(50);
    private static final int ACK_THRESHOLD_BYTES = 256 << 10;

    /**
     * The receive state for the frames from one event loop of the sending node. It is replaced when the sender or the
     * receiver starts a new epoch.
     */
    private static final class Lane {
        final long sender;
        final long receiver;
        /**
         * True while a thread is delivering a frame. It prevents concurrent delivery: after a reconnect, two threads
         * may read the last frames of the old connection and the first frames of the new one at the same time.
         */
        final AtomicBoolean busy = new AtomicBoolean();

        volatile long accepted;
        volatile long passed;
        /** The last frame whose second acknowledgement must wait for its results. It is written before {@link #accepted}. */
        volatile long lastWithResults;

        volatile boolean missing;
        /** Whether to send an acknowledgement even if no new frame has been accepted since the last one. */
        volatile boolean ackDue;

        long lastAcknowledged;
        int bytes;

        Lane(long sender, long receiver) {
            this.sender = sender;
            this.receiver = receiver;
        }

        boolean awaitsResults() {
            return lastWithResults > passed;
        }
    }

    private final NodeId from;
    private final Timers timers;
    private final Consumer<ByteBuf> answer;
    private final Consumer<Runnable> whenProcessable;
    private final Consumer<Runnable> onAllAcknowledged;
    private final Map<Integer, Lane> lanes = new ConcurrentHashMap<>();
    private final AtomicBoolean due = new AtomicBoolean();
    private final AtomicBoolean passing = new AtomicBoolean();
    private final AtomicInteger ackRequests = new AtomicInteger();

    /**
     * Creates the receiver for the frames from node {@code from}.
     *
     * @param answer sends an acknowledgement to that node and takes ownership of the buffer
     * @param whenProcessable runs a task once this node can process the frames that it has received so far
     * @param onAllAcknowledged runs a task once other nodes have acknowledged all frames that this node has sent
     */
    IncomingFrames(
            NodeId from,
            Timers timers,
            Consumer<ByteBuf> answer,
            Consumer<Runnable> whenProcessable,
            Consumer<Runnable> onAllAcknowledged) {
        this.whenProcessable = whenProcessable;
        this.from = from;
        this.timers = timers;
        this.answer = answer;
        this.onAllAcknowledged = onAllAcknowledged;
    }

    /**
     * Passes the frame to {@code handler} if it is next in sequence. Returns false for a duplicate or if an earlier frame
     * is missing.
     *
     * @param isTerminal whether processing the frame makes this node send nothing
     */
    boolean receive(FrameHeader tag, ByteBuf frame, boolean isTerminal, BiConsumer<NodeId, ByteBuf> handler) {
        Lane lane = lane(tag);
        if (lane.sender != tag.sender() || lane.receiver != tag.receiver()) {
            return false;
        }
        if (!lane.busy.compareAndSet(false, true)) {
            lane.missing = true;
            scheduleAck();
            return false;
        }
        boolean overThreshold = false;
        boolean next = tag.number() == lane.accepted + 1;
        try {
            if (next) {
                int length = frame.readableBytes();
                if (!isTerminal) {
                    lane.lastWithResults = tag.number();
                }
                lane.accepted = tag.number();
                lane.missing = false;
                overThreshold = lane.bytes + length >= ACK_THRESHOLD_BYTES;
                lane.bytes = overThreshold ? 0 : lane.bytes + length;
                handler.accept(from, frame);
            } else {
                lane.ackDue = true;
                if (tag.number() > lane.accepted) {
                    lane.missing = true;
                }
            }
        } finally {
            lane.busy.set(false);
        }
        if (overThreshold || tag.urgent()) {
            acknowledge();
        }
        if (!(next && tag.urgent() && isTerminal)) {
            scheduleAck();
        }
        return next;
    }

    private Lane lane(FrameHeader tag) {
        Lane known = lanes.get(tag.lane());
        if (known != null && known.sender == tag.sender() && known.receiver == tag.receiver()) {
            return known;
        }
        // Replace the receive state only if the frame's epochs are newer than the stored ones, so that a stale frame
        // never resets it. The frame's epochs may even be newer than this node knows, because the sender may have
        // applied more of the Raft log.
        return lanes.compute(
                tag.lane(),
                (number, old) -> old != null
                                && (old.sender > tag.sender()
                                        || (old.sender == tag.sender() && old.receiver >= tag.receiver()))
                        ? old
                        : new Lane(tag.sender(), tag.receiver()));
    }

    private void scheduleAck() {
        if (!due.get() && due.compareAndSet(false, true)) {
            timers.after(ACK_INTERVAL, () -> {
                due.set(false);
                acknowledge();
                passOn();
            });
        }
    }

    /**
     * Schedules the second acknowledgement ({@link FrameHeader#PASSED}), which tells the sender that its frames have
     * been fully processed. The method first waits one {@link #ACK_INTERVAL}, so that the event loops can process the
     * frames. It then waits until other nodes have acknowledged the frames that this node sent as a result.
     */
    private void passOn() {
        Map<Lane, Long> accepted = new HashMap<>();
        for (Lane lane : lanes.values()) {
            if (lane.awaitsResults()) {
                accepted.put(lane, lane.accepted);
            }
        }
        if (!accepted.isEmpty() && passing.compareAndSet(false, true)) {
            whenProcessable.accept(
                    () -> timers.after(ACK_INTERVAL, () -> onAllAcknowledged.accept(() -> passed(accepted))));
        }
    }

    private void passed(Map<Lane, Long> accepted) {
        accepted.forEach((lane, count) -> {
            lane.passed = count;
            lane.ackDue = true;
        });
        passing.set(false);
        scheduleAck();
    }

    /**
     * Sends the acknowledgements that are due. Only one thread sends at a time. If another thread calls this method
     * meanwhile, it returns at once, and the sending thread runs once more on its behalf.
     */
    private void acknowledge() {
        if (ackRequests.getAndIncrement() > 0) {
            return;
        }
        for (int served = 1; served > 0; served = ackRequests.addAndGet(-served)) {
            ByteBuf acks = acks();
            if (acks != null) {
                answer.accept(acks);
            }
        }
    }

    /**
     * Builds one message with an acknowledgement for each event loop of the sender that needs one. Returns null if no
     * acknowledgement is needed.
     */
    private @Nullable ByteBuf acks() {
        ByteBuf acks = null;
        for (Map.Entry<Integer, Lane> entry : lanes.entrySet()) {
            Lane lane = entry.getValue();
            long accepted = lane.accepted;
            if (accepted == lane.lastAcknowledged && !lane.ackDue && !lane.missing) {
                continue;
            }
            acks = acks == null ? ByteBufAllocator.DEFAULT.buffer(4 * FrameHeader.LENGTH) : acks;
            boolean missing = lane.missing;
            boolean ackDue = lane.ackDue;
            lane.missing = false;
            lane.ackDue = false;
            lane.lastAcknowledged = accepted;
            new FrameHeader(lane.sender, lane.receiver, entry.getKey(), accepted, missing).write(acks);
            boolean awaitsResults = lane.awaitsResults();
            if (ackDue || !awaitsResults) {
                long passed = awaitsResults ? lane.passed : accepted;
                new FrameHeader(lane.sender, lane.receiver, entry.getKey() | FrameHeader.PASSED, passed, false)
                        .write(acks);
            }
        }
        return acks;
    }
}
