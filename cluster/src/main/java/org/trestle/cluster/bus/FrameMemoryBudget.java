package org.trestle.cluster.bus;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.buffer.ByteBuf;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;

/** Charges the frames that all event loops keep for all other nodes to one budget of direct memory. Thread-safe. */
public final class FrameMemoryBudget {
    public static final LimitedResource BUS_FRAMES = LimitedResource.bytes(
            "bus-frames",
            "stanzas in flight to other nodes",
            "check the network between the nodes, or " + LimitedResource.MORE_HEAP);

    /**
     * The heap memory of the objects that describe one frame. It is charged too, because many tiny frames would
     * otherwise exhaust the heap.
     */
    private static final int OVERHEAD_BYTES = 256;

    private final ResourceBudget budget;

    FrameMemoryBudget(long limit, MeterRegistry registry) {
        this.budget = new ResourceBudget(BUS_FRAMES, limit, registry);
    }

    /**
     * Charges a frame to the budget. The frame must have the same number of readable bytes when it is passed to
     * {@link #release}.
     */
    void acquire(ByteBuf frame) {
        budget.acquire(frame.readableBytes() + OVERHEAD_BYTES);
    }

    void release(ByteBuf frame) {
        budget.release(frame.readableBytes() + OVERHEAD_BYTES);
    }

    boolean admits(int bytes, Priority priority) {
        boolean admitted = budget.admits(bytes + OVERHEAD_BYTES, priority);
        if (!admitted) {
            budget.recordRefusal();
        }
        return admitted;
    }

    /**
     * Returns whether another frame may be added to a queue. A queue may grow only up to the amount of memory that is
     * still free in the budget. The queues for a failed node therefore cannot use up the memory that the queues for
     * other nodes need.
     */
    boolean admits(int bytes, long queuedBytes, int queuedFrames, Priority priority) {
        long queued = queuedBytes + (long) queuedFrames * OVERHEAD_BYTES;
        boolean admitted = budget.admits(queued + bytes + OVERHEAD_BYTES, priority);
        if (!admitted) {
            budget.recordRefusal();
        }
        return admitted;
    }
}
