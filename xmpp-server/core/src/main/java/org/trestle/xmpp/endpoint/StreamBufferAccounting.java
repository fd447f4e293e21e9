package org.trestle.xmpp.endpoint;

import io.netty.channel.EventLoop;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.xmpp.stream.BufferUsageListener;

/**
 * Counts the network buffers of one stream against the node's memory budgets. This object can outlive its endpoint,
 * because a stream that has ended keeps its unsent output for a few seconds. Confined to the event loop of the
 * endpoint.
 */
final class StreamBufferAccounting implements BufferUsageListener {
    /**
     * When the usage of a memory budget exceeds this percentage, a stream that has ended discards its unsent output.
     * The value is lower than any usage at which {@code SessionShedder} ends sessions, so ending a session to free
     * memory also frees its output.
     */
    private static final int DISCARD_PERCENT = 40;

    private final SessionMemoryBudgets nodeMemory;
    private final EventLoop loop;
    private final Runnable changed;
    private long earlyStanzaBytes;
    private long heap;
    private long direct;

    StreamBufferAccounting(SessionMemoryBudgets nodeMemory, EventLoop loop, Runnable changed) {
        this.nodeMemory = nodeMemory;
        this.loop = loop;
        this.changed = changed;
    }

    long heapBytes() {
        return earlyStanzaBytes + heap;
    }

    long directBytes() {
        return direct;
    }

    @Override
    public void earlyStanzas(long bytes) {
        long delta = bytes - earlyStanzaBytes;
        earlyStanzaBytes = bytes;
        changed.run();
        nodeMemory.chargeHeap(delta, loop);
    }

    @Override
    public void heapOutput(long bytes) {
        long delta = bytes - heap;
        if (delta != 0) {
            heap = bytes;
            changed.run();
            nodeMemory.chargeHeap(delta, loop);
        }
    }

    @Override
    public void directOutput(long bytes) {
        long delta = bytes - direct;
        if (delta != 0) {
            direct = bytes;
            changed.run();
            nodeMemory.chargeOutput(delta, loop);
        }
    }

    @Override
    public boolean mustDiscard() {
        return (heap > 0 && isScarce(nodeMemory.heap())) || (direct > 0 && isScarce(nodeMemory.output()));
    }

    private static boolean isScarce(ResourceBudget budget) {
        return budget.used() > SessionMemoryBudgets.percent(budget, DISCARD_PERCENT);
    }
}
