package org.trestle.net.buffer;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.NodeMemory;

/**
 * The node-wide memory and connection limits that all client, component and HTTP ports share.
 *
 * @param input limits the bytes of incomplete input, and of the requests and cached responses of BOSH sessions
 * @param output limits the bytes of responses that peers have not read yet; the stanzas queued for XMPP sessions have a
 *     separate limit
 * @param httpConnections limits the number of HTTP connections that have not been upgraded to WebSocket
 */
public record ConnectionResourceBudgets(
        EvictingMemoryBudget input, EvictingMemoryBudget output, EvictingMemoryBudget httpConnections) {
    public static final LimitedResource INPUT_BUFFERS = LimitedResource.bytes(
                    "input-buffers", "incomplete input and BOSH sessions", LimitedResource.HOSTILE_PEERS)
            .withHeap(6, 5);
    public static final LimitedResource UNREAD_RESPONSES = LimitedResource.bytes(
            "unread-responses", "unread HTTP responses and unread output before login", LimitedResource.HOSTILE_PEERS);
    public static final LimitedResource HTTP_CONNECTIONS =
            LimitedResource.count("http-connections", "HTTP connections", LimitedResource.HOSTILE_PEERS);

    /**
     * Buffered input up to this size does not count against the budget, and never causes its connection to be closed.
     * The size is enough for a login or an operator's command.
     */
    public static final int FREE_INPUT_BYTES = 4096;

    private static final int HEAP_BYTES_PER_HTTP_CONNECTION = 128 * 1024;

    /** Derives the limits from the JVM's memory. Input is held both on the heap and in direct memory. */
    public static ConnectionResourceBudgets ofNode(MeterRegistry registry) {
        return of(
                Math.min(INPUT_BUFFERS.heapBytes(), NodeMemory.directPercent(10)),
                UNREAD_RESPONSES.configuredOr(NodeMemory.directPercent(10)),
                HTTP_CONNECTIONS.configuredOr(NodeMemory.heapPercent(100) / HEAP_BYTES_PER_HTTP_CONNECTION),
                registry);
    }

    /** Returns budgets for a port that does not belong to a node, without published metrics. */
    public static ConnectionResourceBudgets standalone() {
        return ofNode(new SimpleMeterRegistry());
    }

    public static ConnectionResourceBudgets of(
            long inputBytes, long outputBytes, long httpConnections, MeterRegistry registry) {
        return new ConnectionResourceBudgets(
                new EvictingMemoryBudget(INPUT_BUFFERS, inputBytes, registry),
                new EvictingMemoryBudget(UNREAD_RESPONSES, outputBytes, registry),
                new EvictingMemoryBudget(HTTP_CONNECTIONS, httpConnections, registry));
    }

    /**
     * Returns how many bytes count against the node's input memory limit when a connection buffers {@code bytes} of
     * input. Small amounts count as 0. Larger ones are rounded up to whole KiB, so that most updates do not change the
     * count and need no lock.
     */
    public static long inputCharge(long bytes) {
        return bytes <= FREE_INPUT_BYTES ? 0 : (bytes + 1023) & -1024;
    }
}
