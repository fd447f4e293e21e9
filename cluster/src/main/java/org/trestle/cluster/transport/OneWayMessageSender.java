package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sends one-way messages from one event loop to one peer, in order. */
final class OneWayMessageSender extends OutboundLink {
    /**
     * The maximum number of tasks that wait for the link to become writable. Further tasks run immediately, so a task
     * must itself check whether the link is writable.
     */
    private static final int MAX_WAITING_TASKS = 1 << 16;

    private List<Runnable> waiting = new ArrayList<>();
    private @Nullable FrameWriter outbox;
    private volatile boolean writable;

    OneWayMessageSender(PeerLinkDependencies context, EventLoop loop, Peer peer) {
        super(context, loop, peer, PeerLinkType.TELLS);
    }

    boolean send(String subject, ByteBuf body) {
        FrameWriter out = outbox;
        if (out == null) {
            body.release();
            context().meters.messageDropped(TransportMeters.Reason.NO_LINK);
            return false;
        }
        if (!out.add(FrameKind.TELL, subject, 0, body)) {
            context().meters.messageDropped(TransportMeters.Reason.QUEUE_FULL);
            return false;
        }
        context().meters.messageSent();
        return true;
    }

    /** Flushes now instead of at the end of the loop iteration. */
    void flush() {
        FrameWriter out = outbox;
        if (out != null) {
            out.flush();
        }
    }

    /** Returns whether the link is below its high-water mark. Thread-safe. */
    boolean writable() {
        return writable;
    }

    void onWritable(Runnable task) {
        if (writable || closed() || waiting.size() >= MAX_WAITING_TASKS) {
            loop().execute(task);
        } else {
            waiting.add(task);
        }
    }

    @Override
    void whenUp(FrameWriter out) {
        outbox = out;
        writabilityChanged(true);
    }

    @Override
    void whenDown(PeerException cause) {
        outbox = null;
        writable = false;
        runWaiting();
    }

    @Override
    void writabilityChanged(boolean now) {
        writable = now;
        if (now) {
            runWaiting();
        }
    }

    private void runWaiting() {
        List<Runnable> ready = waiting;
        waiting = new ArrayList<>();
        ready.forEach(loop()::execute);
    }

    @Override
    void received(FrameKind kind, long id, ByteBuf body) {
        drop("it sent a " + kind + " over a one-way link");
    }
}
