package org.trestle.cluster.node;

import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.NodeBus;
import org.trestle.cluster.api.NodeId;

/**
 * Delegates to the bus of the cluster to which the node currently belongs. While the node switches clusters, all other
 * nodes are unreachable.
 */
final class DelegatingBus implements NodeBus {
    private volatile @Nullable NodeBus current;
    private volatile @Nullable BiConsumer<NodeId, ByteBuf> receiver;
    private volatile @Nullable BiConsumer<NodeId, ByteBuf> last;
    private volatile @Nullable Consumer<ReturnedFrame> returnHandler;
    private volatile Predicate<ByteBuf> isTerminal = frame -> false;

    void follow(@Nullable NodeBus bus) {
        current = bus;
        if (bus != null) {
            bus.setTerminalFrames(isTerminal);
        }
        BiConsumer<NodeId, ByteBuf> known = receiver;
        Consumer<ReturnedFrame> back = returnHandler;
        if (bus != null && back != null) {
            bus.onReturned(back);
        }
        if (bus != null && known != null) {
            bus.receive(known);
        }
        BiConsumer<NodeId, ByteBuf> toLast = last;
        if (bus != null && toLast != null) {
            bus.receiveLate(toLast);
        }
    }

    @Override
    public SendResult send(NodeId node, ByteBuf frame) {
        NodeBus bus = current;
        if (bus == null) {
            frame.release();
            return SendResult.UNREACHABLE;
        }
        return bus.send(node, frame);
    }

    @Override
    public boolean admits(NodeId node, int bytes, Priority priority) {
        NodeBus bus = current;
        return bus == null || bus.admits(node, bytes, priority);
    }

    @Override
    public SendResult sendOrQueue(NodeId node, ByteBuf frame) {
        NodeBus bus = current;
        if (bus == null) {
            frame.release();
            return SendResult.UNREACHABLE;
        }
        return bus.sendOrQueue(node, frame);
    }

    @Override
    public SendResult sendUrgently(NodeId node, ByteBuf frame, Runnable onAck) {
        NodeBus bus = current;
        if (bus == null) {
            frame.release();
            return SendResult.UNREACHABLE;
        }
        return bus.sendUrgently(node, frame, onAck);
    }

    @Override
    public void addLoop(EventExecutor loop) {
        NodeBus bus = current;
        if (bus != null) {
            bus.addLoop(loop);
        }
    }

    @Override
    public boolean holdUntilServing(ByteBuf frame) {
        NodeBus bus = current;
        if (bus == null) {
            frame.release();
            return false;
        }
        return bus.holdUntilServing(frame);
    }

    @Override
    public void onAcknowledged(Runnable task) {
        NodeBus bus = current;
        if (bus == null) {
            task.run();
        } else {
            bus.onAcknowledged(task);
        }
    }

    @Override
    public void onReplicated(Predicate<NodeId> mayFailTogether, Runnable task) {
        NodeBus bus = current;
        if (bus == null) {
            task.run();
        } else {
            bus.onReplicated(mayFailTogether, task);
        }
    }

    @Override
    public boolean visitUnlessSettled(EventExecutor loop, Predicate<NodeId> mayFailTogether, Runnable visit) {
        NodeBus bus = current;
        return bus == null
                ? NodeBus.super.visitUnlessSettled(loop, mayFailTogether, visit)
                : bus.visitUnlessSettled(loop, mayFailTogether, visit);
    }

    @Override
    public void atNextCheck(Runnable task) {
        NodeBus bus = current;
        if (bus == null) {
            task.run();
        } else {
            bus.atNextCheck(task);
        }
    }

    @Override
    public void requestAcknowledgements() {
        NodeBus bus = current;
        if (bus != null) {
            bus.requestAcknowledgements();
        }
    }

    @Override
    public void returnFramesNow() {
        NodeBus bus = current;
        if (bus != null) {
            bus.returnFramesNow();
        }
    }

    @Override
    public boolean hasPendingReturns() {
        NodeBus bus = current;
        return bus != null && bus.hasPendingReturns();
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
    public void setTerminalFrames(Predicate<ByteBuf> isTerminal) {
        this.isTerminal = isTerminal;
        NodeBus bus = current;
        if (bus != null) {
            bus.setTerminalFrames(isTerminal);
        }
    }

    @Override
    public void receiveLate(BiConsumer<NodeId, ByteBuf> to) {
        last = to;
        NodeBus bus = current;
        if (bus != null) {
            bus.receiveLate(to);
        }
    }

    @Override
    public void keepAtSendersUntil(CompletionStage<?> processable) {
        NodeBus bus = current;
        if (bus != null) {
            bus.keepAtSendersUntil(processable);
        }
    }

    @Override
    public void whenDrained(NodeId node, Runnable task) {
        NodeBus bus = current;
        if (bus == null) {
            task.run();
        } else {
            bus.whenDrained(node, task);
        }
    }

    @Override
    public void onReturned(@Nullable Consumer<ReturnedFrame> to) {
        returnHandler = to;
        NodeBus bus = current;
        if (bus != null) {
            bus.onReturned(to);
        }
    }
}
