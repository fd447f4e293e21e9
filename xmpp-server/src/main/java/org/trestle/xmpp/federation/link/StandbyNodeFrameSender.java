package org.trestle.xmpp.federation.link;

import io.netty.buffer.ByteBuf;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;

/** Sends federation frames to this node's standby. Confined to the event loop of federation. */
public final class StandbyNodeFrameSender {
    private final NodeBus bus;

    /** The callbacks that wait for the current standby to acknowledge a frame, oldest first. */
    private final Set<Runnable> waiting = new LinkedHashSet<>();

    private @Nullable NodeId standby;

    public StandbyNodeFrameSender(NodeBus bus) {
        this.bus = bus;
    }

    @Nullable
    NodeId node() {
        return standby;
    }

    /**
     * Switches to another standby node. Runs {@code resynchronize} first, and then the callbacks that were still
     * waiting for an acknowledgement from the previous standby.
     */
    void change(@Nullable NodeId next, Runnable resynchronize) {
        List<Runnable> released = List.copyOf(waiting);
        standby = next;
        resynchronize.run();
        released.forEach(Runnable::run);
    }

    /** Sends a frame. Returns false if there is no standby or the bus has refused the frame. */
    boolean send(ByteBuf frame) {
        if (standby == null) {
            frame.release();
            return false;
        }
        return bus.sendOrQueue(standby, frame) != NodeBus.SendResult.UNREACHABLE;
    }

    /**
     * Sends a frame, and runs {@code task} when the standby has received it and all earlier frames. The task also runs
     * if there is no standby, or if the standby is unreachable or is replaced.
     */
    void send(ByteBuf frame, Runnable task) {
        if (standby == null) {
            frame.release();
            task.run();
            return;
        }
        Runnable once = new Runnable() {
            @Override
            public void run() {
                if (waiting.remove(this)) {
                    task.run();
                }
            }
        };
        waiting.add(once);
        if (bus.sendUrgently(standby, frame, once) == NodeBus.SendResult.UNREACHABLE) {
            once.run();
        }
    }

    /** Replicates the handled count of an inbound stream; see {@link ReplicatedHandledStanzaCounts.Replication}. */
    public void replicateCount(String key, int count, Runnable task) {
        send(FederationFrameType.COUNT.about(key).writeInt(count), task);
    }
}
