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
 * Limits the unread output and incomplete input of the TCP and TLS connections of one event loop. When the limit is
 * exceeded, it closes connections: those without an allocation first, and within each group the largest first. Confined
 * to the loop, except {@link #used}.
 */
final class ConnectionBufferBudget {
    /** A connection that buffers at most this many bytes is not tracked. */
    private static final int FREE_BYTES = 4096;

    /**
     * A relayed TCP connection (RFC 6062) stops reading when its output reaches the write limit, and can exceed that
     * limit by one read.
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

    /** Starts to measure a connection of this loop. */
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

    /** Measures one connection. It is the first handler of the pipeline, so it also sees what TLS writes on its own. */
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

        /** Measures the connection to a peer in the same budget. */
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
         * Copies an oversized buffer if it has to be queued, because the channel counts only readable bytes and not
         * capacity.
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
         * Closes the connection in a later task. It closes from the head of the pipeline, because the TLS handler would
         * wait for the peer to read.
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
