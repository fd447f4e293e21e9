package org.trestle.cluster.bus;

import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.Priority;

/**
 * What one event loop sends to one node while both are in one epoch: each frame is kept until it is acknowledged, and
 * told again when it seems to be missing. Confined to that loop.
 */
final class Outgoing {
    /** Bytes without an acknowledgement; what goes beyond is refused. */
    static final long MOST = 16 << 20;

    /** Acknowledgements come every {@link IncomingFrames#PAUSE}; after so many looks without one something is wrong. */
    private static final int PATIENCE = 4;

    /** What the other node has not passed on is not kept for ever: earlier releases never say that they have. */
    private static final long KEPT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private record Urgent(long number, Runnable had) {}

    /**
     * A frame that the other node may have, or not.
     *
     * @param frame with its {@link Tag}
     * @param at when it was sent, in nanoseconds of the timers
     * @param position the log index that was applied when it was sent
     * @param had whether the other node has acknowledged it
     */
    record Sent(NodeId node, ByteBuf frame, long at, long position, boolean had) {

        Sent(NodeId node, ByteBuf frame, long at, long position) {
            this(node, frame, at, position, false);
        }

        Sent asHad() {
            return new Sent(node, frame, at, position, true);
        }
    }

    private final NodeId node;
    private final long sender;
    private final long receiver;
    private final Predicate<ByteBuf> link;
    private final FrameBudget budget;
    private final Deque<Sent> unacknowledged = new ArrayDeque<>();
    /**
     * What the other node has acknowledged is kept until it has passed it on, to the node that would go on with the receiver's
     * session, and where these two do not hear each other it never does.
     */
    private final Deque<Sent> had = new ArrayDeque<>();

    private long hadBytes;

    private final Deque<Urgent> urgent = new ArrayDeque<>();

    private long acknowledged;
    private long bytes;
    /** How many of those without an acknowledgement were given to the link since it last failed. */
    private int told;

    private int looks;

    /** {@code link} gives a frame to the link, whose reference it takes; false when there is none. */
    Outgoing(NodeId node, long sender, long receiver, FrameBudget budget, Predicate<ByteBuf> link) {
        this.budget = budget;
        this.node = node;
        this.sender = sender;
        this.receiver = receiver;
        this.link = link;
    }

    NodeId node() {
        return node;
    }

    long sender() {
        return sender;
    }

    long receiver() {
        return receiver;
    }

    boolean isEmpty() {
        return unacknowledged.isEmpty();
    }

    /** Whether nothing is kept any more. */
    boolean isForgotten() {
        return unacknowledged.isEmpty() && had.isEmpty();
    }

    /** How many were acknowledged. */
    long acknowledged() {
        return acknowledged;
    }

    /** Whether there are frames that no link has taken yet. */
    boolean isWaiting() {
        return told < unacknowledged.size();
    }

    /** Returns whether there is room for a frame of this size and priority. */
    boolean fits(int length, Priority priority) {
        return bytes + length <= priority.shareOf(MOST)
                && budget.admits(length, bytes, unacknowledged.size(), priority);
    }

    /** The number that the next frame has. */
    long next() {
        return acknowledged + unacknowledged.size() + 1;
    }

    /**
     * Sends a frame, or keeps it until there is a link; without {@code keep} it is false, and nothing has happened, when
     * there is none.
     */
    boolean send(Sent sent, boolean keep) {
        boolean inTurn = told == unacknowledged.size();
        boolean gone = inTurn && link.test(sent.frame().retainedDuplicate());
        if (!gone && !keep) {
            return false;
        }
        unacknowledged.add(sent);
        budget.acquire(sent.frame());
        bytes += sent.frame().readableBytes();
        if (gone) {
            told++;
        }
        return true;
    }

    /** The other node has had all up to {@code count}; {@code missing}: and later ones, which it did not take. */
    void acknowledge(long count, boolean missing) {
        long fresh = count - acknowledged;
        if (fresh < 0 || fresh > unacknowledged.size()) {
            return; // an older word, or one of nobody's
        }
        for (long i = 0; i < fresh; i++) {
            Sent sent = unacknowledged.remove();
            int length = sent.frame().readableBytes();
            bytes -= length;
            hadBytes += length;
            had.add(sent);
        }
        acknowledged = count;
        while (!had.isEmpty() && budget.isScarce()) {
            forgetOldest();
        }
        told = (int) Math.max(0, told - fresh);
        if (fresh > 0) {
            looks = 0;
        }
        if (missing) {
            tellAgain();
        }
        while (!urgent.isEmpty() && urgent.element().number <= acknowledged) {
            urgent.remove().had.run();
        }
    }

    /** Runs {@code task} when the frame that was sent last is acknowledged. */
    void onLastHad(Runnable task) {
        urgent.add(new Urgent(next() - 1, task));
    }

    /** All up to {@code count} outlive the other node. */
    void passed(long count) {
        while (!had.isEmpty() && acknowledged - had.size() < count) {
            forgetOldest();
        }
    }

    private void tellAgain() {
        told = 0;
        for (Sent sent : unacknowledged) {
            if (!link.test(sent.frame().retainedDuplicate())) {
                return;
            }
            told++;
        }
    }

    /** Called now and then while something waits for an acknowledgement; {@code open}: the link takes frames. */
    void look(boolean open, long now) {
        while (!had.isEmpty() && (hadBytes > MOST || budget.isScarce() || now - had.element().at > KEPT_NANOS)) {
            forgetOldest();
        }
        if (!open || unacknowledged.isEmpty()) {
            return;
        }
        if (told < unacknowledged.size()) {
            tellAgain(); // the link had failed: nobody knows what arrived before
        } else if (++looks >= PATIENCE) {
            // The link can have broken, and be a new one, between two frames. The last one is the question: who has all
            // before it acknowledges it, who misses some says so.
            looks = 0;
            if (!link.test(unacknowledged.getLast().frame().retainedDuplicate())) {
                told = 0;
            }
        }
    }

    private void forgetOldest() {
        ByteBuf frame = had.remove().frame;
        hadBytes -= frame.readableBytes();
        budget.release(frame);
        frame.release();
    }

    /** Removes all frames, in order. They stay charged to the budget until the caller releases them. */
    List<Sent> drain() {
        List<Sent> all = new ArrayList<>(unacknowledged.size());

        had.forEach(sent -> all.add(sent.asHad()));
        all.addAll(unacknowledged);
        hadBytes = 0;
        had.clear();
        unacknowledged.clear();
        bytes = 0;
        told = 0;
        return all;
    }
}
