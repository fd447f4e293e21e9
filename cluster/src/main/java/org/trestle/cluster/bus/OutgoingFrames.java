package org.trestle.cluster.bus;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.NodeId;

/**
 * The frames that one event loop sends to one node, for as long as neither the sending nor the receiving node starts a
 * new epoch. Each frame is retained until it is acknowledged, and retransmitted if it appears to be lost. Confined to
 * that loop.
 */
final class OutgoingFrames {
    /** Maximum unacknowledged bytes. Further frames are refused. */
    static final long MAX_UNACKNOWLEDGED_BYTES = 16 << 20;

    /**
     * The number of consecutive checks without an acknowledgement after which the last frame is resent as a probe.
     * Acknowledgements normally arrive every {@link IncomingFrames#ACK_INTERVAL}.
     */
    private static final int MAX_CHECKS_WITHOUT_ACK = 4;

    /**
     * After this time, the {@linkplain FrameHeader#PASSED second acknowledgement} of a frame is overdue. It was lost, the
     * receiver is stuck, or the receiver runs an early release that never sends one.
     */
    private static final long SECOND_ACK_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private record Urgent(long number, Runnable acked) {}

    /**
     * A frame that was sent and may or may not have arrived.
     *
     * @param frame including its {@link FrameHeader}
     * @param at when it was sent, in the timers' nanoseconds
     * @param position the applied log index when it was sent
     * @param acked whether the other node has acknowledged it
     */
    record Sent(NodeId node, ByteBuf frame, long at, long position, boolean acked) {

        Sent(NodeId node, ByteBuf frame, long at, long position) {
            this(node, frame, at, position, false);
        }

        Sent asAcked() {
            return new Sent(node, frame, at, position, true);
        }
    }

    private final NodeId node;
    private final long sender;
    private final long receiver;
    private final Predicate<ByteBuf> link;
    private final FrameMemoryBudget budget;
    private final Deque<Sent> unacknowledged = new ArrayDeque<>();
    /**
     * Frames that the receiving node has acknowledged but whose effects it may not have replicated to its standby node
     * yet. They are kept until it confirms that replication. A network partition between the receiver and its standby
     * can delay the confirmation. An urgent frame, which is itself a replication, leaves only an empty entry.
     */
    private final Deque<Sent> acked = new ArrayDeque<>();

    private final Deque<Urgent> urgent = new ArrayDeque<>();

    private long acknowledged;
    private long bytes;
    private long ackedBytes;
    /** The number of unacknowledged frames that have been written to the link since it last failed. */
    private int written;

    private int checks;

    /** {@code link} writes a frame and takes ownership of it. It returns false if there is no connection. */
    OutgoingFrames(NodeId node, long sender, long receiver, FrameMemoryBudget budget, Predicate<ByteBuf> link) {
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

    /** Returns whether no frames are retained. */
    boolean retainsNothing() {
        return unacknowledged.isEmpty() && acked.isEmpty();
    }

    /** Returns the number of acknowledged frames. */
    long acknowledged() {
        return acknowledged;
    }

    /** Returns the number of frames that are no longer retained, normally because of their second acknowledgement. */
    long released() {
        return acknowledged - acked.size();
    }

    /** Returns whether some frames have not been written to a link yet. */
    boolean isWaiting() {
        return written < unacknowledged.size();
    }

    /** Returns whether there is room for a frame of this size and priority. */
    boolean fits(int length, Priority priority) {
        return bytes + length <= priority.shareOf(MAX_UNACKNOWLEDGED_BYTES)
                && budget.admits(length, bytes, unacknowledged.size(), priority);
    }

    /** Like {@link #fits}, for a client's frame. The retained frames count too, which leaves room for replication. */
    boolean admits(int length, Priority priority) {
        return fits(length, priority) && budget.admits(length, bytes + ackedBytes, unacknowledged.size(), priority);
    }

    /** Returns the sequence number of the next frame. */
    long next() {
        return acknowledged + unacknowledged.size() + 1;
    }

    /**
     * Sends a frame. If there is no link, the frame is queued if {@code queueIfDown} is true; otherwise the call returns false
     * and has no effect.
     */
    boolean send(Sent sent, boolean queueIfDown) {
        boolean inTurn = written == unacknowledged.size();
        boolean transmitted = inTurn && link.test(sent.frame().retainedDuplicate());
        if (!transmitted && !queueIfDown) {
            return false;
        }
        unacknowledged.add(sent);
        budget.acquire(sent.frame());
        bytes += sent.frame().readableBytes();
        if (transmitted) {
            written++;
        }
        return true;
    }

    /**
     * Handles an acknowledgement of all frames up to {@code count}. {@code missing} means that the receiver discarded
     * later frames because of a gap.
     */
    void acknowledge(long count, boolean missing) {
        long fresh = count - acknowledged;
        if (fresh < 0 || fresh > unacknowledged.size()) {
            return; // Ignore a stale or invalid acknowledgement.
        }
        Iterator<Urgent> urgentFrames = urgent.iterator();
        Urgent nextUrgent = urgentFrames.hasNext() ? urgentFrames.next() : null;
        for (long i = 0; i < fresh; i++) {
            Sent sent = unacknowledged.remove();
            bytes -= sent.frame().readableBytes();
            if (nextUrgent != null && nextUrgent.number == acknowledged + i + 1) {
                nextUrgent = urgentFrames.hasNext() ? urgentFrames.next() : null;
                release(sent.frame());
                acked.add(new Sent(node, Unpooled.EMPTY_BUFFER, sent.at, sent.position));
            } else {
                ackedBytes += sent.frame().readableBytes();
                acked.add(sent);
            }
        }
        acknowledged = count;
        written = (int) Math.max(0, written - fresh);
        if (fresh > 0) {
            checks = 0;
        }
        if (missing) {
            retransmit();
        }
        while (!urgent.isEmpty() && urgent.element().number <= acknowledged) {
            urgent.remove().acked.run();
        }
    }

    /** Runs {@code task} when the frame that was sent last is acknowledged. */
    void onLastAcknowledged(Runnable task) {
        urgent.add(new Urgent(next() - 1, task));
    }

    /**
     * Discards the retained frames up to sequence number {@code count}. Called when the receiver reports, with a
     * {@linkplain FrameHeader#PASSED second acknowledgement}, that the effects of these frames would survive its own
     * failure.
     */
    void passed(long count) {
        while (!acked.isEmpty() && acknowledged - acked.size() < count) {
            forgetOldest();
        }
    }

    private void retransmit() {
        written = 0;
        for (Sent sent : unacknowledged) {
            if (!link.test(sent.frame().retainedDuplicate())) {
                return;
            }
            written++;
        }
    }

    /** Returns whether the second acknowledgement of a retained frame is overdue. */
    boolean isOverdue(long now) {
        return !acked.isEmpty() && now - acked.element().at > SECOND_ACK_TIMEOUT_NANOS;
    }

    /**
     * Retransmits frames that appear to be lost. Call it periodically while frames are retained. {@code open} is true if
     * the link is writable.
     */
    void check(boolean open) {
        if (!open || unacknowledged.isEmpty()) {
            return;
        }
        if (written < unacknowledged.size()) {
            retransmit(); // The link failed, so resend all unacknowledged frames; any of them may be lost.
        } else if (++checks >= MAX_CHECKS_WITHOUT_ACK) {
            // No acknowledgement has arrived for a while. Frames may have been lost unnoticed during a reconnect, so
            // resend the last frame as a probe. The receiver either acknowledges it or reports that frames are missing.
            checks = 0;
            if (!link.test(unacknowledged.getLast().frame().retainedDuplicate())) {
                written = 0;
            }
        }
    }

    private void forgetOldest() {
        ByteBuf frame = acked.remove().frame;
        if (frame.isReadable()) {
            ackedBytes -= frame.readableBytes();
            release(frame);
        }
    }

    private void release(ByteBuf frame) {
        budget.release(frame);
        frame.release();
    }

    /** Removes all frames, in order. They stay charged to the budget until the caller releases them. */
    List<Sent> drain() {
        List<Sent> all = new ArrayList<>(unacknowledged.size());

        acked.stream().filter(sent -> sent.frame.isReadable()).forEach(sent -> all.add(sent.asAcked()));
        all.addAll(unacknowledged);
        acked.clear();
        ackedBytes = 0;
        unacknowledged.clear();
        bytes = 0;
        written = 0;
        return all;
    }
}
