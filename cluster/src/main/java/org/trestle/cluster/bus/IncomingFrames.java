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
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.time.Timers;

/**
 * Receives the frames from one node. Each frame is delivered once and in order, whichever connection it arrives on.
 * Acknowledgements are batched and sent every {@link #PAUSE}, after a large amount of data, or immediately for an
 * urgent frame. Slightly later the sender is told that the frames were {@linkplain Tag#PASSED passed on}. Thread-safe.
 */
final class IncomingFrames {
    static final Duration PAUSE = Duration.ofMillis(50);
    private static final int MUCH = 256 << 10;

    /** The frames from one event loop of the sender, within one epoch of each node. */
    private static final class Lane {
        final long sender;
        final long receiver;
        /**
         * Excludes concurrent delivery, because the last frames of a broken connection and the first of a new one can
         * be read at the same time.
         */
        final AtomicBoolean busy = new AtomicBoolean();

        volatile long taken;
        volatile long passed;
        volatile boolean missing;
        /** Whether an acknowledgement is due although no new frame was accepted. */
        volatile boolean asked;

        long said;
        int bytes;

        Lane(long sender, long receiver) {
            this.sender = sender;
            this.receiver = receiver;
        }
    }

    private final NodeId from;
    private final Timers timers;
    private final Consumer<ByteBuf> answer;
    private final Consumer<Runnable> onAllHad;
    private final Map<Integer, Lane> lanes = new ConcurrentHashMap<>();
    private final AtomicBoolean due = new AtomicBoolean();
    private final AtomicBoolean passing = new AtomicBoolean();
    private final AtomicInteger speakers = new AtomicInteger();

    /**
     * @param answer sends an acknowledgement to the sender and takes ownership of the buffer
     * @param onAllHad runs its argument once other nodes have acknowledged everything that this node has sent
     */
    IncomingFrames(NodeId from, Timers timers, Consumer<ByteBuf> answer, Consumer<Runnable> onAllHad) {
        this.from = from;
        this.timers = timers;
        this.answer = answer;
        this.onAllHad = onAllHad;
    }

    /**
     * Passes the frame to {@code taker} if it is next in sequence. Returns false for a duplicate or if an earlier frame
     * is missing.
     */
    boolean take(Tag tag, ByteBuf frame, BiConsumer<NodeId, ByteBuf> taker) {
        Lane lane = lane(tag);
        if (lane.sender != tag.sender() || lane.receiver != tag.receiver()) {
            return false;
        }
        if (!lane.busy.compareAndSet(false, true)) {
            lane.missing = true;
            soon();
            return false;
        }
        boolean much = false;
        boolean next = tag.number() == lane.taken + 1;
        try {
            if (next) {
                int length = frame.readableBytes();
                lane.taken = tag.number();
                lane.missing = false;
                much = lane.bytes + length >= MUCH;
                lane.bytes = much ? 0 : lane.bytes + length;
                taker.accept(from, frame);
            } else {
                lane.asked = true;
                if (tag.number() > lane.taken) {
                    lane.missing = true;
                }
            }
        } finally {
            lane.busy.set(false);
        }
        if (much || tag.urgent()) {
            acknowledge();
        }
        soon();
        return next;
    }

    private Lane lane(Tag tag) {
        Lane known = lanes.get(tag.lane());
        if (known != null && known.sender == tag.sender() && known.receiver == tag.receiver()) {
            return known;
        }
        // The sender may be ahead of this node in the log. An older epoch must never replace a newer one.
        return lanes.compute(
                tag.lane(),
                (number, old) -> old != null
                                && (old.sender > tag.sender()
                                        || (old.sender == tag.sender() && old.receiver >= tag.receiver()))
                        ? old
                        : new Lane(tag.sender(), tag.receiver()));
    }

    private void soon() {
        if (!due.get() && due.compareAndSet(false, true)) {
            timers.after(PAUSE, () -> {
                due.set(false);
                acknowledge();
                passOn();
            });
        }
    }

    /**
     * Gives the event loops one interval to process the accepted frames, and then waits until their own output is
     * acknowledged.
     */
    private void passOn() {
        Map<Lane, Long> taken = new HashMap<>();
        for (Lane lane : lanes.values()) {
            if (lane.taken > lane.passed) {
                taken.put(lane, lane.taken);
            }
        }
        if (!taken.isEmpty() && passing.compareAndSet(false, true)) {
            timers.after(PAUSE, () -> onAllHad.accept(() -> passed(taken)));
        }
    }

    private void passed(Map<Lane, Long> taken) {
        taken.forEach((lane, count) -> {
            lane.passed = count;
            lane.asked = true;
        });
        passing.set(false);
        soon();
    }

    /** Only one thread sends acknowledgements at a time. It also does the work of threads that arrive meanwhile. */
    private void acknowledge() {
        if (speakers.getAndIncrement() > 0) {
            return;
        }
        for (int served = 1; served > 0; served = speakers.addAndGet(-served)) {
            ByteBuf words = words();
            if (words != null) {
                answer.accept(words);
            }
        }
    }

    /** Builds the acknowledgement for all lanes that have something to report, or returns null if none has. */
    private @Nullable ByteBuf words() {
        ByteBuf words = null;
        for (Map.Entry<Integer, Lane> entry : lanes.entrySet()) {
            Lane lane = entry.getValue();
            long taken = lane.taken;
            if (taken == lane.said && !lane.asked && !lane.missing) {
                continue;
            }
            words = words == null ? ByteBufAllocator.DEFAULT.buffer(4 * Tag.LENGTH) : words;
            boolean missing = lane.missing;
            boolean asked = lane.asked;
            lane.missing = false;
            lane.asked = false;
            lane.said = taken;
            new Tag(lane.sender, lane.receiver, entry.getKey(), taken, missing).write(words);
            if (asked) {
                new Tag(lane.sender, lane.receiver, entry.getKey() | Tag.PASSED, lane.passed, false).write(words);
            }
        }
        return words;
    }
}
