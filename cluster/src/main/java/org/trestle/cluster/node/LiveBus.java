package org.trestle.cluster.node;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.Priority;

/** Delegates to the bus of the node's current membership. Between two memberships, all nodes are unreachable. */
final class LiveBus implements NodeBus {
    private volatile @Nullable NodeBus current;
    private volatile @Nullable BiConsumer<NodeId, ByteBuf> receiver;
    private volatile @Nullable BiConsumer<NodeId, ByteBuf> last;
    private volatile @Nullable Consumer<Returned> taker;

    void follow(@Nullable NodeBus bus) {
        current = bus;
        BiConsumer<NodeId, ByteBuf> known = receiver;
        Consumer<Returned> back = taker;
        if (bus != null && back != null) {
            bus.giveBack(back);
        }
        if (bus != null && known != null) {
            bus.receive(known);
        }
        BiConsumer<NodeId, ByteBuf> toLast = last;
        if (bus != null && toLast != null) {
            bus.receiveLast(toLast);
        }
    }

    @Override
    public Verdict send(NodeId node, ByteBuf frame) {
        NodeBus bus = current;
        if (bus == null) {
            frame.release();
            return Verdict.UNREACHABLE;
        }
        return bus.send(node, frame);
    }

    @Override
    public boolean admits(NodeId node, int bytes, Priority priority) {
        NodeBus bus = current;
        return bus == null || bus.admits(node, bytes, priority);
    }

    @Override
    public Verdict sendOrKeep(NodeId node, ByteBuf frame) {
        NodeBus bus = current;
        if (bus == null) {
            frame.release();
            return Verdict.UNREACHABLE;
        }
        return bus.sendOrKeep(node, frame);
    }

    @Override
    public Verdict sendUrgently(NodeId node, ByteBuf frame, Runnable had) {
        NodeBus bus = current;
        if (bus == null) {
            frame.release();
            return Verdict.UNREACHABLE;
        }
        return bus.sendUrgently(node, frame, had);
    }

    @Override
    public boolean keep(ByteBuf frame) {
        NodeBus bus = current;
        if (bus == null) {
            frame.release();
            return false;
        }
        return bus.keep(frame);
    }

    @Override
    public void onHad(Runnable task) {
        NodeBus bus = current;
        if (bus == null) {
            task.run();
        } else {
            bus.onHad(task);
        }
    }

    @Override
    public void giveBackNow() {
        NodeBus bus = current;
        if (bus != null) {
            bus.giveBackNow();
        }
    }

    @Override
    public boolean owes() {
        NodeBus bus = current;
        return bus != null && bus.owes();
    }

    @Override
    public void flush(NodeId node) {
        NodeBus bus = current;
        if (bus != null) {
            bus.flush(node);
        }
    }

    @Override
    public EventExecutor loop() {
        NodeBus bus = current;
        return bus == null ? ImmediateEventExecutor.INSTANCE : bus.loop();
    }

    @Override
    public void onWritable(NodeId node, Runnable task) {
        NodeBus bus = current;
        if (bus == null) {
            task.run();
        } else {
            bus.onWritable(node, task);
        }
    }

    @Override
    public void receive(BiConsumer<NodeId, ByteBuf> to) {
        receiver = to;
        NodeBus bus = current;
        if (bus != null) {
            bus.receive(to);
        }
    }

    @Override
    public void receiveLast(BiConsumer<NodeId, ByteBuf> to) {
        last = to;
        NodeBus bus = current;
        if (bus != null) {
            bus.receiveLast(to);
        }
    }

    @Override
    public void whenSilent(NodeId node, Runnable task) {
        NodeBus bus = current;
        if (bus == null) {
            task.run();
        } else {
            bus.whenSilent(node, task);
        }
    }

    @Override
    public void giveBack(@Nullable Consumer<Returned> to) {
        taker = to;
        NodeBus bus = current;
        if (bus != null) {
            bus.giveBack(to);
        }
    }
}
