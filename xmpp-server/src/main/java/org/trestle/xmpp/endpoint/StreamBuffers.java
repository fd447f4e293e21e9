package org.trestle.xmpp.endpoint;

import io.netty.channel.EventLoop;
import org.trestle.cluster.budget.Budget;
import org.trestle.xmpp.stream.BufferListener;

/**
 * Charges the buffers of one stream to the node's budgets. It can outlive its endpoint, because a stream that has ended keeps
 * its output for a few seconds. Confined to the event loop of the endpoint.
 */
final class StreamBuffers implements BufferListener {
    /** Above this use of a budget, the output of a stream that has ended is discarded. It is below the target of any shedding. */
    private static final int DISCARD_PERCENT = 40;

    private final SessionMemory node;
    private final EventLoop loop;
    private final Runnable changed;
    private long early;
    private long heap;
    private long direct;

    StreamBuffers(SessionMemory node, EventLoop loop, Runnable changed) {
        this.node = node;
        this.loop = loop;
        this.changed = changed;
    }

    long heapBytes() {
        return early + heap;
    }

    long directBytes() {
        return direct;
    }

    @Override
    public void earlyStanzas(long bytes) {
        long more = bytes - early;
        early = bytes;
        changed.run();
        node.chargeHeap(more, loop);
    }

    @Override
    public void heapOutput(long bytes) {
        long more = bytes - heap;
        if (more != 0) {
            heap = bytes;
            changed.run();
            node.chargeHeap(more, loop);
        }
    }

    @Override
    public void directOutput(long bytes) {
        long more = bytes - direct;
        if (more != 0) {
            direct = bytes;
            changed.run();
            node.chargeOutput(more, loop);
        }
    }

    @Override
    public boolean mustDiscard() {
        return (heap > 0 && isScarce(node.heap())) || (direct > 0 && isScarce(node.output()));
    }

    private static boolean isScarce(Budget budget) {
        return budget.used() > SessionMemory.percent(budget, DISCARD_PERCENT);
    }
}
