package org.trestle.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles accept failures on one port. When the process has no file descriptors left, every accept fails immediately
 * and would be retried in a busy loop. The port therefore backs off exponentially while the open connections are still
 * served. The failure and the recovery are each logged once.
 */
public final class AcceptFailureBackoff extends ChannelInboundHandlerAdapter {
    /** The initial backoff, which doubles after each failure. */
    static final Duration MIN_BACKOFF = Duration.ofMillis(50);

    /** The maximum backoff, which lets the port recover soon after descriptors become available. */
    static final Duration MAX_BACKOFF = Duration.ofSeconds(2);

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

    private final EnumMetricCounters<ListenerConnectionLimiter.Event> counters;
    private Duration backoff = MIN_BACKOFF;
    private boolean failing;

    public AcceptFailureBackoff(EnumMetricCounters<ListenerConnectionLimiter.Event> counters) {
        this.counters = counters;
    }

    /** Returns the allocator that sets how many connections a listening channel accepts per event loop iteration. */
    public static RecvByteBufAllocator batches() {
        // Ignore netty's guess of whether more data is waiting. With epoll it always guesses no, and would accept only
        // one connection per event loop iteration.
        ServerChannelRecvByteBufAllocator allocator = new ServerChannelRecvByteBufAllocator();
        allocator.respectMaybeMoreData(false).maxMessagesPerRead(ACCEPTS_PER_TURN);
        return allocator;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object connection) {
        if (failing) {
            failing = false;
            backoff = MIN_BACKOFF;
            LOG.info("accepting connections again on {}", context.channel().localAddress());
        }
        context.fireChannelRead(connection);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
            context.fireExceptionCaught(cause);
            return;
        }
        counters.count(ListenerConnectionLimiter.Event.ACCEPT_FAILED);
        if (!failing) {
            failing = true;
            LOG.warn(
                    "cannot accept connections on {}: {}; open connections are still served. If there "
                            + "are too many open files, raise the limit of the process (LimitNOFILE, ulimit -n)",
                    context.channel().localAddress(),
                    cause.getMessage());
        }
        if (context.channel().config().isAutoRead()) {
            context.channel().config().setAutoRead(false);
            context.executor()
                    .schedule(
                            () -> context.channel().config().setAutoRead(true),
                            backoff.toMillis(),
                            TimeUnit.MILLISECONDS);
            Duration next = backoff.multipliedBy(2);
            backoff = next.compareTo(MAX_BACKOFF) > 0 ? MAX_BACKOFF : next;
        }
    }
}
