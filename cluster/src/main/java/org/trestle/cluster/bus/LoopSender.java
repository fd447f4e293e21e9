package org.trestle.cluster.bus;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeBus.Verdict;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.Priority;

/**
 * Manages the frames that one event loop sends to other nodes, and those that are returned to it. Confined to that
 * loop.
 */
final class LoopSender {
    private static final Duration LOOK = IncomingFrames.PAUSE;

    /** Up to this size, copying a frame is cheaper than a composite buffer. */
    private static final int COPIED = 4 << 10;

    private final TransportBus bus;
    private final EventExecutor loop;
    private final int lane;
    private final Tag nowhere;
    private final Map<NodeId, Outgoing> links = new HashMap<>();
    /**
     * Frames that could not be sent, or that were sent in an ended epoch of either node. They are returned once this
     * node serves.
     */
    private List<Outgoing.Sent> back = new ArrayList<>();

    private long backBytes;
    private Runnable givenBack = () -> {};
    private boolean looking;
    private final List<Awaited> awaited = new ArrayList<>();

    /**
     * A task that runs when each link has acknowledged its sequence number. {@code again} means that returned frames
     * were still waiting to be resent.
     */
    private record Awaited(Map<Outgoing, Long> numbers, boolean again, Runnable task) {}

    LoopSender(TransportBus bus, EventExecutor loop, int lane) {
        this.bus = bus;
        this.loop = loop;
        this.lane = lane;
        this.nowhere = new Tag(0, 0, lane, 0, false);
    }

    EventExecutor loop() {
        return loop;
    }

    /**
     * Sends {@code frame} and takes ownership of it. With {@code keep}, it is queued if it cannot be sent now. A
     * non-null {@code had} makes it urgent.
     */
    Verdict send(NodeId node, ByteBuf frame, boolean keep, @Nullable Runnable had) {
        long epoch = bus.epoch();
        Outgoing link = link(node, epoch);
        if (link == null) {
            return keep ? giveBackLater(sent(node, frame, nowhere)) : refuse(frame);
        }
        if (!link.fits(frame.readableBytes(), Priority.RESERVED)) {
            return refuse(frame);
        }
        Outgoing.Sent sent = sent(node, frame, new Tag(epoch, link.receiver(), lane, link.next(), had != null));
        if (!link.send(sent, keep)) {
            return refuse(sent.frame());
        }
        if (had != null) {
            link.onLastHad(had);
        }
        lookLater();
        // The queue of a disconnected link is bounded and soon returned, so it must not apply backpressure to other
        // stanzas.
        return link.isWaiting() || bus.isWritable(node) ? Verdict.SENT : Verdict.CONGESTED;
    }

    /** Takes ownership of {@code frame} without sending it. It is returned when this node serves. */
    boolean keep(NodeId node, ByteBuf frame, long at, long position) {
        Outgoing.Sent sent = new Outgoing.Sent(node, tagged(frame, nowhere), at, position);
        return giveBackLater(sent) == Verdict.SENT;
    }

    boolean admits(NodeId node, int bytes, Priority priority) {
        Outgoing link = links.get(node);
        return link == null ? bus.budget().admits(bytes, priority) : link.fits(bytes, priority);
    }

    /** Runs {@code task} once the frames that are held now have been returned. */
    void onGivenBack(Runnable task) {
        givenBack = task;
    }

    private static Verdict refuse(ByteBuf frame) {
        frame.release();
        return Verdict.UNREACHABLE;
    }

    private Outgoing.Sent sent(NodeId node, ByteBuf frame, Tag tag) {
        return new Outgoing.Sent(node, tagged(frame, tag), bus.nanos(), bus.position());
    }

    private static ByteBuf tagged(ByteBuf frame, Tag tag) {
        int length = frame.readableBytes();
        ByteBuf head = frame.alloc().buffer(length <= COPIED ? Tag.LENGTH + length : Tag.LENGTH);
        tag.write(head);
        if (length > COPIED) {
            if (frame.capacity() > frame.writerIndex() + COPIED) {
                frame.capacity(frame.writerIndex()); // The budget counts the readable bytes.
            }
            return Unpooled.wrappedBuffer(head, frame);
        }
        head.writeBytes(frame);
        frame.release();
        return head;
    }

    /** Returns the link to a node for the current epochs of both nodes, or null if either is not up. */
    private @Nullable Outgoing link(NodeId node, long epoch) {
        Outgoing known = links.get(node);
        long receiver = bus.epochOf(node);
        if (known != null && known.sender() == epoch && known.receiver() == receiver) {
            return known;
        }
        if (known != null) {
            links.remove(node);
            takeBack(known);
        }
        if (epoch == 0 || bus.isOver(node, receiver)) {
            return null;
        }
        Outgoing fresh = new Outgoing(node, epoch, receiver, bus.budget(), frame -> bus.tell(node, frame));
        links.put(node, fresh);
        return fresh;
    }

    private Verdict giveBackLater(Outgoing.Sent sent) {
        if (backBytes > Outgoing.MOST || !bus.budget().admits(sent.frame().readableBytes(), Priority.RESERVED)) {
            return refuse(sent.frame());
        }
        bus.budget().acquire(sent.frame());
        backBytes += sent.frame().readableBytes();
        back.add(sent);
        lookLater();
        return Verdict.SENT;
    }

    private void takeBack(Outgoing link) {
        for (Outgoing.Sent sent : link.drain()) {
            backBytes += sent.frame().readableBytes();
            back.add(sent);
        }
        lookLater();
    }

    /** Handles an acknowledgement from the node. */
    void acknowledged(NodeId node, Tag word) {
        Outgoing link = links.get(node);
        if (link == null || link.sender() != word.sender() || link.receiver() != word.receiver()) {
            return;
        }
        if ((word.lane() & Tag.PASSED) != 0) {
            link.passed(word.number());
        } else {
            link.acknowledge(word.number(), word.urgent());
            seeAwaited();
        }
    }

    void onHad(Runnable task) {
        Map<Outgoing, Long> numbers = new HashMap<>();
        links.values().stream().filter(link -> !link.isEmpty()).forEach(link -> numbers.put(link, link.next() - 1));
        if (numbers.isEmpty() && back.isEmpty()) {
            task.run();
        } else {
            awaited.add(new Awaited(numbers, !back.isEmpty(), task));
            lookLater();
        }
    }

    private void seeAwaited() {
        if (awaited.isEmpty()) {
            return;
        }
        List<Awaited> now = List.copyOf(awaited);
        awaited.clear();
        for (Awaited each : now) {
            Map<Outgoing, Long> numbers = each.numbers;
            numbers.entrySet().removeIf(one -> one.getKey().acknowledged() >= one.getValue());
            if (each.again || numbers.keySet().stream().anyMatch(link -> links.get(link.node()) != link)) {
                onHad(each.task); // the returned frames have been resent, so wait for those
            } else if (numbers.isEmpty()) {
                each.task.run();
            } else {
                awaited.add(each);
            }
        }
    }

    private void lookLater() {
        if (!looking) {
            looking = true;
            bus.after(
                    LOOK,
                    () -> loop.execute(() -> {
                        looking = false;
                        look();
                    }));
        }
    }

    /** Checks the unacknowledged frames: retransmits them, or returns them if the epoch of either node has ended. */
    void look() {
        takeBackOver();
        boolean waits = false;
        for (Outgoing link : links.values()) {
            link.look(bus.isWritable(link.node()), bus.nanos());
            waits |= !link.isForgotten();
        }
        giveBack();
        seeAwaited();
        if (waits || !back.isEmpty() || !awaited.isEmpty()) {
            lookLater();
        }
    }

    private void takeBackOver() {
        for (Outgoing link : List.copyOf(links.values())) {
            if (link.sender() != bus.epoch() || bus.isOver(link.node(), link.receiver())) {
                links.remove(link.node());
                takeBack(link);
            }
        }
    }

    /** Immediately returns the frames that were sent to lost nodes. */
    void giveBackNow() {
        takeBackOver();
        giveBack();
    }

    private void giveBack() {
        if (bus.epoch() != 0 && !back.isEmpty() && bus.hasTaker()) {
            List<Outgoing.Sent> now = back;
            back = new ArrayList<>();
            backBytes = 0;
            now.forEach(this::giveBack); // frames that are resent here may be returned again in the next round
            givenBack.run();
            givenBack = () -> {};
        }
    }

    private void giveBack(Outgoing.Sent sent) {
        ByteBuf frame = sent.frame();
        bus.budget().release(frame);
        frame.skipBytes(Tag.LENGTH);
        try {
            bus.giveBack(sent);
        } finally {
            frame.release();
        }
    }

    /** Returns whether all sent frames are acknowledged, or this node is fenced and cannot send anyway. */
    boolean isSettled() {
        return bus.epoch() == 0 || (back.isEmpty() && links.values().stream().allMatch(Outgoing::isEmpty));
    }

    /** Closes the sender and returns all unacknowledged frames. */
    List<Outgoing.Sent> close() {
        links.values().forEach(this::takeBack);
        links.clear();
        List<Outgoing.Sent> all = new ArrayList<>();
        for (Outgoing.Sent sent : back) {
            bus.budget().release(sent.frame());
            if (sent.had()) {
                sent.frame().release();
            } else {
                all.add(sent);
            }
        }
        back = new ArrayList<>();
        looking = true;
        return all;
    }
}
