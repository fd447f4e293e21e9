package org.trestle.feature.federation.link;

import io.netty.buffer.ByteBuf;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.StandbyAssignment;
import org.trestle.cluster.api.StandbyAssignment.Standby;
import org.trestle.feature.federation.session.ReplicatedHandledStanzaCounts;

/**
 * Sends federation frames to the nodes that hold replicas for this node; see {@link StandbyAssignment#majority}.
 * Confined to the event loop of federation.
 */
public final class StandbyNodeFrameSender implements ReplicatedHandledStanzaCounts.Replication {
    private final NodeBus bus;

    /** The frames that wait for acknowledgements, oldest first. */
    private final Set<AwaitedFrame> waiting = new LinkedHashSet<>();

    private List<Standby> standbys = List.of();
    private List<NodeId> nodes = List.of();

    private final class AwaitedFrame {
        final Supplier<ByteBuf> frame;
        final Runnable task;
        int missing = nodes.size();

        AwaitedFrame(Supplier<ByteBuf> frame, Runnable task) {
            this.frame = frame;
            this.task = task;
        }

        void acknowledged() {
            if (--missing == 0 && waiting.remove(this)) {
                task.run();
            }
        }
    }

    public StandbyNodeFrameSender(NodeBus bus) {
        this.bus = bus;
    }

    /** Returns the standby nodes. The first one takes over the links of a node that is drained. */
    List<NodeId> nodes() {
        return nodes;
    }

    boolean isCurrent(List<Standby> assigned) {
        return standbys.equals(assigned);
    }

    /**
     * Switches to other standby nodes. Runs {@code resynchronize} first, and then sends them the frames that the
     * previous standbys have not all acknowledged.
     */
    void change(List<Standby> next, Runnable resynchronize) {
        List<AwaitedFrame> unacknowledged = List.copyOf(waiting);
        waiting.clear();
        standbys = next;
        nodes = next.stream().map(Standby::node).toList();
        resynchronize.run();
        unacknowledged.forEach(each -> sendToAll(each.frame, each.task));
    }

    /** Sends a frame. Returns false if the bus has refused it. */
    boolean send(NodeId node, ByteBuf frame) {
        return bus.sendOrQueue(node, frame) != NodeBus.SendResult.UNREACHABLE;
    }

    /**
     * Sends a frame to each standby, and runs {@code task} when all have received it and all earlier frames. The task
     * does not wait for a standby that is unreachable.
     */
    void sendToAll(Supplier<ByteBuf> frame, Runnable task) {
        if (nodes.isEmpty()) {
            task.run();
            return;
        }
        AwaitedFrame awaited = new AwaitedFrame(frame, task);
        waiting.add(awaited);
        for (NodeId node : nodes) {
            if (bus.sendUrgently(node, frame.get(), awaited::acknowledged) == NodeBus.SendResult.UNREACHABLE) {
                awaited.acknowledged();
            }
        }
    }

    @Override
    public void replicateCount(String key, int count, Runnable task) {
        sendToAll(() -> FederationFrameType.COUNT.about(key).writeInt(count), task);
    }

    @Override
    public void replicateJournal(String key, byte[] update, Runnable task) {
        sendToAll(() -> FederationFrameType.JOURNAL.about(key).writeBytes(update), task);
    }
}
