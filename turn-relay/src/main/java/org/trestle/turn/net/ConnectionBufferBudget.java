package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that the TCP and TLS connections of one event loop use for queued output and incomplete input
 * messages. When the limit is exceeded, it closes connections. Connections without a TURN allocation are closed first,
 * and within each group those with the largest buffers. Only {@link #used} may be called from other threads.
 */
final class ConnectionBufferBudget {
    /** A connection that buffers at most this many bytes is not tracked. */
    private static final int FREE_BYTES = 4096;

    /**
     * The number of bytes by which a connection's queued output may exceed the write buffer limit. A relayed TCP
     * connection (RFC 6062) applies backpressure only once the limit is reached, so the data of one more read can still
     * be queued.
     */
    private static final int MAX_OVERSHOOT_BYTES = 256 * 1024;

    private final long limit;
    private final long maxUnreadBytes;
    private final NetCounters counters;
    private final Set<Tracker> tracked = new HashSet<>();
    private final AtomicLong used = new AtomicLong();

    ConnectionBufferBudget(long limit, int writeBufferBytes, NetCounters counters) {
        this.limit = limit;
        this.maxUnreadBytes = (long) writeBufferBytes + MAX_OVERSHOOT_BYTES;
        this.counters = counters;
    }

    long used() {
        return used.get();
    }

    /** Starts counting the buffers of a connection against the limit. The connection must belong to this event loop. */
    void watch(Channel channel) {
        Tracker tracker = new Tracker(channel);
        channel.pipeline().addFirst(tracker);
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls != null) {
            tracker.watch(tls);
        }
    }

    /**
     * Measures the buffers of the tracked connections again. Queued output can drain into a socket without any event
     * that would update the measurement.
     */
    void refresh() {
        List.copyOf(tracked).forEach(Tracker::measure);
    }

    /**
     * If the limit is exceeded, closes connections until a quarter of the limit is free. The margin keeps the next
     * packet from exceeding the limit again.
     */
    private void shed() {
        refresh();
        if (used() <= limit) {
            return;
        }
        List<Tracker> order = new ArrayList<>(tracked);
        order.sort(Comparator.comparing(Tracker::isAuthenticated).thenComparingLong(tracker -> -tracker.charged));
        for (int i = 0; i < order.size() && used() > limit - limit / 4; i++) {
            order.get(i).close();
        }
    }

    /**
     * Measures the buffered bytes of one connection. It is the first handler of the pipeline, so it also counts output
     * that the TLS handler generates itself.
     */
    final class Tracker extends ChannelDuplexHandler {
        private final Channel channel;
        private @Nullable DecoderBuffer records;
        private @Nullable TurnStreamDecoder client;
        private @Nullable ChannelHandlerContext context;
        private long charged;
        private boolean backlog;
        private boolean reading;
        private boolean closed;

        private Tracker(Channel channel) {
            this.channel = channel;
        }

        void watch(SslHandler tls) {
            records = new DecoderBuffer(tls, () -> reading);
            tls.setCumulator(records);
        }

        void watch(TurnStreamDecoder stream) {
            client = stream;
        }

        /**
         * Also counts the buffers of a peer's TCP connection (RFC 6062) against this event loop's limit, if that
         * connection runs on this loop.
         */
        void watchPeer(Channel peer) {
            if (peer.eventLoop().inEventLoop()) {
                ConnectionBufferBudget.this.watch(peer);
            }
        }

        private boolean isAuthenticated() {
            return client == null
                    ? channel.pipeline().get(SpliceHandler.class) != null
                    : client.leg().isRetained();
        }

        @Override
        public void handlerAdded(ChannelHandlerContext added) {
            context = added;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (closed) {
                ReferenceCountUtil.release(message);
                return;
            }
            reading = true;
            try {
                ctx.fireChannelRead(message);
            } finally {
                reading = false;
                check();
            }
        }

        /**
         * While output is backing up, copies a mostly empty buffer into one of the exact size before queuing it. The
         * channel counts only readable bytes, so the unused capacity would escape the memory limit.
         */
        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            if (backlog && message instanceof ByteBuf bytes && bytes.capacity() > 2 * bytes.readableBytes()) {
                ByteBuf exact = ctx.alloc().directBuffer(bytes.readableBytes()).writeBytes(bytes);
                bytes.release();
                ctx.write(exact, promise);
            } else {
                ctx.write(message, promise);
            }
        }

        @Override
        public void flush(ChannelHandlerContext ctx) {
            ctx.flush();
            backlog = unread() > 0;
            if (!reading) {
                check();
            }
        }

        private long unread() {
            ChannelOutboundBuffer outbound = channel.unsafe().outboundBuffer();
            return outbound == null ? 0 : outbound.totalPendingWriteBytes();
        }

        private void check() {
            measure();
            if (charged > 0 && unread() > maxUnreadBytes) {
                close();
            } else if (charged > 0 && used() > limit) {
                shed();
            }
        }

        private void measure() {
            long bytes = unread()
                    + (records == null ? 0 : records.bytes(channel.pipeline()))
                    + (client == null ? 0 : client.heldBytes());
            long charge = closed || bytes <= FREE_BYTES ? 0 : bytes;
            if (charge != charged) {
                used.addAndGet(charge - charged);
                charged = charge;
                if (charge == 0) {
                    tracked.remove(this);
                } else {
                    tracked.add(this);
                }
            }
        }

        /**
         * Closes the connection in a later event loop task. The close starts at the head of the pipeline and so
         * bypasses the TLS handler, which would wait for the other side to read its pending output.
         */
        private void close() {
            ChannelHandlerContext ctx = context;
            if (!closed && ctx != null) {
                closed = true;
                measure();
                counters.add(NetCounters.Count.SHED, 1);
                channel.eventLoop().execute(ctx::close);
            }
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            closed = true;
            measure();
        }
    }
}
