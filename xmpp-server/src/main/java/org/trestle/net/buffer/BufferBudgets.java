package org.trestle.net.buffer;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.trestle.cluster.budget.NodeMemory;
import org.trestle.cluster.budget.Resource;

/**
 * The node-wide budgets that all client, component and HTTP ports share.
 *
 * @param input incomplete input, and the requests and cached responses of BOSH sessions, in bytes
 * @param output responses that the peer has not read, in bytes; the stanzas of sessions are charged elsewhere
 * @param httpConnections HTTP connections that have not become WebSockets
 */
public record BufferBudgets(SheddingBudget input, SheddingBudget output, SheddingBudget httpConnections) {
    /**
     * Buffered input up to this size does not count against the budget, and never causes its connection to be closed.
     * The size is enough for a login or an operator's command.
     */
    public static final int FREE_INPUT_BYTES = 4096;

    private static final int HEAP_BYTES_PER_HTTP_CONNECTION = 128 * 1024;

    /** Derives the limits from the JVM's memory. Input is held both on the heap and in direct memory. */
    public static BufferBudgets ofNode(MeterRegistry registry) {
        return of(
                Math.min(NodeMemory.heapPercent(5), NodeMemory.directPercent(10)),
                NodeMemory.directPercent(10),
                NodeMemory.heapPercent(100) / HEAP_BYTES_PER_HTTP_CONNECTION,
                registry);
    }

    /** Returns budgets for a port that does not belong to a node, without published metrics. */
    public static BufferBudgets standalone() {
        return ofNode(new SimpleMeterRegistry());
    }

    public static BufferBudgets of(long inputBytes, long outputBytes, long httpConnections, MeterRegistry registry) {
        return new BufferBudgets(
                new SheddingBudget(Resource.INPUT_BUFFERS, inputBytes, registry),
                new SheddingBudget(Resource.UNREAD_RESPONSES, outputBytes, registry),
                new SheddingBudget(Resource.HTTP_CONNECTIONS, httpConnections, registry));
    }

    /**
     * Returns the bytes to charge to the budget for this much buffered input. The value is rounded, so that most
     * updates do not change the charge and need no lock.
     */
    public static long inputCharge(long bytes) {
        return bytes <= FREE_INPUT_BYTES ? 0 : (bytes + 1023) & -1024;
    }
}
