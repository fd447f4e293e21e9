package org.trestle.net;

import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.AcceptBackoff;
import org.trestle.base.io.AcceptBackoffHandler;

/** Backs off when a public port cannot accept connections, and counts these failures. */
public final class AcceptFailureBackoff extends AcceptBackoffHandler {

    /**
     * The length of the kernel's queue of connections that wait to be accepted. When the queue is full, the kernel
     * drops packets, and clients wait for seconds.
     */
    public static final int BACKLOG = 4096;

    /**
     * The maximum number of connections to accept per event loop iteration. It is high so that a busy event loop keeps
     * up with a connection flood and can refuse the excess connections quickly.
     */
    private static final int ACCEPTS_PER_TURN = 256;

    private static final Logger LOG = LoggerFactory.getLogger(AcceptFailureBackoff.class);

    public AcceptFailureBackoff(EnumMetricCounters<ListenerConnectionLimiter.Event> counters) {
        super(
                new AcceptBackoff(LOG, "connections"),
                () -> counters.count(ListenerConnectionLimiter.Event.ACCEPT_FAILED));
    }

    /** Returns the allocator that sets how many connections a listening channel accepts per event loop iteration. */
    public static RecvByteBufAllocator batches() {
        // Ignore netty's guess of whether more data is waiting. With epoll it always guesses no, and would accept only
        // one connection per event loop iteration.
        ServerChannelRecvByteBufAllocator allocator = new ServerChannelRecvByteBufAllocator();
        allocator.respectMaybeMoreData(false).maxMessagesPerRead(ACCEPTS_PER_TURN);
        return allocator;
    }
}
